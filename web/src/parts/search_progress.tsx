// How far back a slow search has come, with a button to stop or resume it.
import { clock } from '../lib/timespec.ts';
import { type Search, searchStopped } from '../state/search.ts';

export function SearchProgress({ search }: { search: Search<unknown> }) {
  if (!search.progress) return null;
  const { range, fromMs } = search.progress,
    stopped = searchStopped.value,
    failed = !stopped && !search.loading && search.error !== '',
    percent = Math.floor((100 * (range.toMs - fromMs)) / Math.max(1, range.toMs - range.fromMs)),
    activity = search.partial ? 'Search' : 'Refresh';
  return (
    <div class="search-progress">
      <progress max={100} value={percent} aria-label="Time range searched" />
      <span class="grow" role="status">
        {activity} {stopped ? 'stopped' : failed ? 'failed' : 'running'}: {percent}% of the time
        range.
        {search.partial &&
          fromMs < range.toMs &&
          ` Results are complete back to ${clock(fromMs, range.toMs, true)}.`}
      </span>
      {!failed && (
        <button
          type="button"
          class="ctl sm"
          onClick={() => {
            searchStopped.value = !stopped;
          }}
        >
          {stopped ? 'Resume' : 'Stop'}
        </button>
      )}
    </div>
  );
}
