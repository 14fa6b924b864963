/* A stub: only functions that the page never calls need this header. */
