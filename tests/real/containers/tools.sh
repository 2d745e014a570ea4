# The place of the programs that Debian lacks. All trees of a user share it.
# shellcheck shell=sh
TOOLS=${TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/raftfs/containers}
