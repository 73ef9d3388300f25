#!/bin/sh
# The path that earlier releases documented.
exec "$(dirname "$0")/../src/learn/web/engine.sh"
