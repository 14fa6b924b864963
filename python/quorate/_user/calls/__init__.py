"""Running a user's code for the core: errors, time limits and real clocks."""
