#!/bin/sh
# Prints the Debian mirror: $MIRROR, or else the first that this host's apt uses.
# With the argument "security", the same for $SECURITY_MIRROR and the security updates.
name=MIRROR label=Debian
[ "${1:-}" != security ] || name=SECURITY_MIRROR label=Debian-Security
# shellcheck disable=SC2016 # a field of apt
{ printenv $name; apt-get indextargets --format '$(REPO_URI)' "Label: $label"; } | grep -m 1 . && exit
echo "apt knows no mirror of $label: run apt-get update, or set $name=URL" >&2
exit 1
