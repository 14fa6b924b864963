#!/bin/sh
# Runs a program of PostgreSQL. Debian keeps these outside the PATH, and they refuse to run as root.
PATH=$(pg_config --bindir):$PATH
cd / || exit
if [ "$(id -u)" = 0 ]; then exec setpriv --reuid postgres "$@"; fi
exec "$@"
