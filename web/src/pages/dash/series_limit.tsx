// How many series a panel shows, and the footer that offers the others.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Panel } from '../../lib/dash/model.ts';
import { IMPORTED_SERIES_MAX } from '../../lib/grafana/report.ts';
import { plural } from '../../lib/units.ts';

/** Grafana shows every series, so a panel with an explicit query format has a far higher limit. */
export function useSeriesLimit(
  p: Panel,
  total: number,
  ownLimit: number,
  selection: 'Top' | 'First' = 'First',
): { limit: number; footer: ComponentChildren } {
  const [showsAll, setShowsAll] = useState(false),
    initial = p.queries.some((q) => q.format) ? IMPORTED_SERIES_MAX : ownLimit,
    limit = showsAll ? total : Math.min(total, initial);
  return {
    limit,
    footer: total > limit && (
      <p class="dp-more">
        {selection} {limit} of {plural(total, 'series', 'series')}{' '}
        <button type="button" class="dp-all" onClick={() => setShowsAll(true)}>
          Show all
        </button>
      </p>
    ),
  };
}
