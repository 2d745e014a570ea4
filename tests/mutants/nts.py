"""Rules that authenticated time and the majority of the servers rest on."""

NTS = 'timesyncd/core/nts.c'
KEYRING = 'timesyncd/core/keyring.c'
LINEUP = 'timesyncd/core/lineup.c'

MUTANTS = {
    'nts-authenticator': (NTS, 'if (!open_cookies(session, cipher, packet, body))',
                          'if (!open_cookies(session, cipher, packet, body) && false)'),
    'nts-own-request': (NTS, 'memcmp(body.data, session->unique, NTS_UNIQUE_BYTES) != 0',
                        'false'),
    'nts-answer-once': (NTS, 'session->awaits = false;', ''),
    'keyring-dates': (KEYRING, 'if (!fits_dates(&ring->keys, packet))',
                      'if (false)'),
    'lineup-plain-beside-nts': (LINEUP, 'entry->places = entry->name.nts == nts &&',
                                'entry->places ='),
    'lineup-one-vote': (LINEUP, 'seat->duplicate = original != NULL;', ''),
    'lineup-unresolved-counts': (LINEUP, '(!seat->duplicate || name_of(lineup, seat)->nts);',
                                 '(!seat->duplicate || name_of(lineup, seat)->nts) && '
                                 'seat->where.address[0];'),
    'lineup-nts-duplicate-counts': (LINEUP, '(!seat->duplicate || name_of(lineup, seat)->nts);',
                                    '!seat->duplicate;'),
    'lineup-partial-lookup': (LINEUP, 'if (!offers_all_living(lineup, seat->entry, offer))',
                              'if (offer->count == 0)'),
}

ASKED = {name: f'timesyncd/core/{name.split("-")[0]}_test' for name in MUTANTS}
