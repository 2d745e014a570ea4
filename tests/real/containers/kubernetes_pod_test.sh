#!/usr/bin/env bash
# kubernetes_test.sh with the driver in a pod.
DRIVER=pod
# shellcheck source=tests/real/containers/kubernetes_test.sh
. "$(dirname "$0")/kubernetes_test.sh"
