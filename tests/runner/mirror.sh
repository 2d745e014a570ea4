#!/bin/sh
# Prints the Debian mirror: $MIRROR, or else the first that this host's apt uses.
# shellcheck disable=SC2016 # a field of apt
{ echo "${MIRROR:-}" && apt-get indextargets --format '$(REPO_URI)' 'Label: Debian'; } | grep -m 1 . && exit
echo "apt knows no mirror of Debian: run apt-get update, or set MIRROR=URL" >&2
exit 1
