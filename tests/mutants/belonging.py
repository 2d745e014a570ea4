"""Rule M10 of docs/internals/MOUNT.md."""

NODE = 'storaged/core/session/landmarks.c'
CLIENT = 'client/lib/core/belonging.c'

OF_NODE = {
    'm10-any-lineage': (NODE, 'claim->lineage != landmarks->lineage', 'false'),
    'm10-index-alone': (NODE, '&& fits(landmarks, claim->seen)', '&& (fits(landmarks, claim->seen) || true)'),
    'm10-term-alone': (NODE, '&& first.stamp_ns < second.stamp_ns', ''),
    'm10-behind-refuses': (NODE, 'is_current ? LANDMARKS_OTHER_HISTORY : LANDMARKS_UNSURE', 'LANDMARKS_OTHER_HISTORY'),
    'm10-any-session': (NODE, '!is_no_session(landmarks, claim->session)', '!is_no_session(landmarks, 0)'),
}
OF_CLIENT = {
    'm10-names-nothing': (CLIENT, 'request->lineage = mark->lineage;', ''),
    'm10-takes-foreign-answer': (CLIENT, '|| belonging_excludes(mark, reply->lineage)', ''),
    'm10-crash-forgets': (CLIENT, 'saved->in_use = next;', ''),
    'm10-stops-beside-own-nodes': (CLIENT, '!has_others ||', '!has_others || true ||'),
}

MUTANTS = OF_NODE | OF_CLIENT
ASKED = dict.fromkeys(OF_NODE, 'storaged/core/session/landmarks_test')
ASKED |= dict.fromkeys(OF_CLIENT, 'client/lib/core/belonging_test')
