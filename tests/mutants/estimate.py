"""Mutants of the rules by which timesyncd estimates UTC and asks its servers."""

ENSEMBLE = 'timesyncd/core/ensemble.c'
PUBLICATION = 'timesyncd/core/publication.c'

OF_CLUSTER = {
    'estimate-calm': (PUBLICATION, 'CALM_SIGMAS * sigma_ns', '0 * sigma_ns'),
    'estimate-narrow': (PUBLICATION, '!guide->filter.two_sided', 'false'),
    'estimate-back-off': ('timesyncd/core/asking.c', 'gap_ns + gap_ns / 3', 'gap_ns'),
    'estimate-interval': ('timesyncd/core/polling.c', 't->config.public_interval_ns > 0', 'false'),
    'estimate-sooner': ('timesyncd/core/polling.c', 'polling->interval_ns / 4', '0'),
    'estimate-private': (PUBLICATION, '|| ensemble_has_detour(member)', ''),
    'estimate-few-servers': ('timesyncd/core/polling.c', 'count / MEMORY_ANSWERS', '1'),
    'estimate-quiet-path': ('timesyncd/core/polling.c', 'QUIET_JITTER_NS / jitter_ns', '0'),
}
OF_FILTER = {
    'estimate-detour': (ENSEMBLE, '>= DETOUR_POINTS', '>= 99'),
    'estimate-routes': ('timesyncd/core/routes.c', 'cost = CUT_COST', 'cost = 99 * CUT_COST'),
    'estimate-bias': (ENSEMBLE, '= square(model->bias_prior_ns[m])', '= 1'),
    'estimate-side': (ENSEMBLE, 'side <= 1', 'side <= 0'),
    'estimate-suspect': (ENSEMBLE, '!point->suspect', 'true'),
    'estimate-suspect-route': (ENSEMBLE, '!member->points[i].suspect', 'true'),
    'estimate-new-rate': (ENSEMBLE, '+= square(by_ppb)', '+= 0 * by_ppb'),
    'estimate-keep-edge': (ENSEMBLE, 'edge >= EDGE_POINTS', 'true'),
    'estimate-second-edge': (ENSEMBLE, 'spare = i + EDGE_POINTS;', 'break;'),
    'estimate-normal-route': (ENSEMBLE, '> ENSEMBLE_DETOUR_NS', '> 9 * ENSEMBLE_DETOUR_NS'),
    'estimate-withheld': (ENSEMBLE, 'points[i].suspect &&', 'false &&'),
    'estimate-lone-trip': (ENSEMBLE, 'run >= DETOUR_POINTS', 'true'),
    'estimate-steady': (ENSEMBLE, 'shape->walk_ns / STEADY_WALK_NS', '0 * shape->walk_ns'),
    'estimate-step': (ENSEMBLE, '#define FITTING_SIGMAS 5.0', '#define FITTING_SIGMAS 5e9'),
}

MUTANTS = OF_CLUSTER | OF_FILTER
ASKED = {name: 'timesyncd/core/utc_test' if name in OF_CLUSTER else 'timesyncd/core/ensemble_test'
         for name in MUTANTS}
