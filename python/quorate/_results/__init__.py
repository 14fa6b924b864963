"""What calls return: results, traces, histories and tables. The core turns them into text."""
