"""Rule M11 of docs/internals/MOUNT.md and rule F52 of STORAGE.md, in unit tests."""

INFLIGHT = 'client/lib/core/inflight.c'

MUTANTS = {
    'm11-may-still-arrive': (INFLIGHT, 'if (gives_way && !(call->mutation && call->maybe_done)) {', 'if (gives_way) {'),
    'm11-forgets-success': (INFLIGHT, 'call->reply->err != RFS_ERR_OK && is_recorded(call->reply)',
                            'is_recorded(call->reply)'),
    'f52-leaves-in-pause': (INFLIGHT, 'MAX(at_ns, inflight->silent_ns + pause_ns)', 'at_ns + 0 * pause_ns'),
}

ASKED = {name: 'client/lib/core/inflight_test' for name in MUTANTS}
