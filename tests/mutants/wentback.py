"""Rule F30, for a state that went back: state_went_back()."""

MUTANTS = {
    'back-read': ('storaged/server/readfile.c', 'job->view || !state_went_back(job->deps->state)', 'true'),
    'back-view': ('storaged/server/backup_view.c', 'state_went_back(deps->state)', 'false'),
    'back-sweep': ('storaged/data/sweep.c', 'state_went_back(state) ||', ''),
    'back-stale': ('storaged/disk/state.c', 'state_went_back(state) && state->events->undone', 'false'),
}

ASKED = dict.fromkeys(MUTANTS, 'storaged/log/went_back_test')
