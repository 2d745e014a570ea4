"""Rule M10 of docs/internals/MOUNT.md, and the refusal of releases that are too old for it."""

NODE = 'storaged/core/session/landmarks.c'
CLIENT = 'client/lib/core/belonging.c'
IDENTITY = 'storaged/request/identity.c'

OF_NODE = {
    'm10-any-lineage': (NODE, 'claim->lineage != landmarks->lineage', 'false'),
    'm10-index-alone': (NODE, '&& fits(landmarks, claim->seen)', '&& (fits(landmarks, claim->seen) || true)'),
    'm10-term-alone': (NODE, '&& first.stamp_ns < second.stamp_ns', ''),
    'm10-behind-refuses': (NODE, 'is_current ? LANDMARKS_OTHER_HISTORY : LANDMARKS_UNSURE', 'LANDMARKS_OTHER_HISTORY'),
}
OF_CLIENT = {
    'm10-names-nothing': (CLIENT, 'request->lineage = mark->lineage;', ''),
    'm10-takes-foreign-answer': (CLIENT, '|| belonging_excludes(mark, reply->lineage)', ''),
    'm10-crash-forgets': (CLIENT, 'saved->in_use = next;', ''),
    'm10-stops-beside-own-nodes': (CLIENT, '!has_others ||', '!has_others || true ||'),
}
OF_OLD_CLIENT = {
    'm10-session-without-cluster': (IDENTITY, 'return names_cluster ?', 'return names_cluster || true ?'),
    'old-session-goes-on': (IDENTITY, 'profile.client.bytes > 0)', 'false)'),
    'old-client-opens-session': (IDENTITY, 'if (opens || (renews', 'if ((false && opens) || (renews'),
    'old-client-renews-session': (IDENTITY, '(renews && asked->note.len > 0)', '(renews && false)'),
}
OF_OLD_NODE = {
    'old-node-serves': ('client/lib/node_release.c', 'err = ask_unnamed_node(channel, call);',
                        'err = true ? RFS_ERR_OK : ask_unnamed_node(channel, call);'),
}
OF_NEW_LEADER = {
    'm10-inherited-refuses': ('storaged/request/foreign.c', 'latest.term >= term', 'latest.term >= 0 * term'),
}

MUTANTS = OF_NODE | OF_CLIENT | OF_OLD_CLIENT | OF_OLD_NODE | OF_NEW_LEADER
ASKED: dict[str, str | list[str]] = dict.fromkeys(OF_NODE, 'storaged/core/session/landmarks_test')
ASKED |= dict.fromkeys(OF_CLIENT, 'client/lib/core/belonging_test')
ASKED |= dict.fromkeys(OF_OLD_CLIENT, 'storaged/request/identity_test')
ASKED |= dict.fromkeys(OF_OLD_NODE, 'client/lib/node_release_test')
ASKED |= dict.fromkeys(OF_NEW_LEADER, ['--scenario', 'files'])
