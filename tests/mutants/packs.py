"""Rules D14 to D17: indexes of packs, evidence that a node is whole, and freeing on a full disk."""

PACKS = 'storaged/disk/packs.c'
BACKFILL = 'storaged/data/backfill.c'

MUTANTS = {
    'd14-index-before-copies': ('storaged/disk/packsync.c', 'result == RFS_ERR_OK && i < sync', 'i < sync'),
    'd14-removal-before-copies': (PACKS, 'if (awaits_sync(packs, pack)) {', 'if (false) {'),
    'd14-torn-copy-counts': ('storaged/disk/packset.c', 'return !is_sound;', 'return false;'),
    'd14-index-is-believed': ('storaged/disk/indexfile.c', 'crc32c(0, data, bytes) != sum', 'false'),
    'd14-index-outlives-downgrade': (PACKS, 'packs->mark.has_rest && i + 1', 'i + 1'),
    'd15-note-before-data': ('storaged/disk/packsync.c', 'result == RFS_ERR_OK && packsync_store', 'packsync_store'),
    'd15-lost-pack-unnoticed': (PACKS, 'total_bytes < packs->mark.total_bytes', 'false'),
    'd15-stop-forgets': (BACKFILL, 'id_spans_join(ids, &b->todo);', ''),
    'd15-base-proves': (BACKFILL, 'id_spans_join(&b->todo, changed);', ''),
    'd15-grants-are-proven': (BACKFILL, 'id_spans_add(ctx, grant->first, grant->first + grant->count - 1);', ''),
    'd16-spare-is-not-renewed': (PACKS, 'remove_doomed(packs); keep_spare(packs);', 'remove_doomed(packs);'),
    'd16-full-disk-keeps-waste': (PACKS, 'if (is_full)', 'if (false)'),
    'd17-any-full-disk': ('storaged/log/checkpoint.c', 'disk_full && awaits_room(cp) &&', 'disk_full &&'),
}

ASKED = {name: 'storaged/disk/packs_powercut_test' for name in MUTANTS}
ASKED.update({
    'd14-index-is-believed': 'storaged/disk/packs_test',
    'd14-index-outlives-downgrade': 'storaged/disk/packs_test',
    'd15-lost-pack-unnoticed': 'storaged/disk/packs_test',
    'd15-stop-forgets': 'storaged/data/backfill_test',
    'd15-base-proves': 'storaged/data/backfill_test',
    'd15-grants-are-proven': 'storaged/data/backfill_test',
    'd17-any-full-disk': 'storaged/data/backfill_test',
})
