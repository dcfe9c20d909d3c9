// Lines of logs in a panel; each leads to the page Logs at its moment.
import type { FoundLine } from '../api/logs.ts';
import { inert, levelGroup, levelOf, serviceOf } from '../lib/logs/line.ts';
import { markedTexts } from '../lib/logs/logql.ts';
import { href } from '../state/url.ts';
import { LineText, timeOf } from './line_text.tsx';

const AROUND_MS = 60_000;

export const LineList = ({
  lines,
  nearMs,
  small,
}: {
  lines: readonly FoundLine[];
  /** The end of the range, for the dates. */
  nearMs: number;
  /** Without level and service. */
  small?: boolean;
}) => (
  <ul class={'lg-list' + (small ? ' small' : '')} aria-label="Log lines, newest first">
    {lines.map(({ row, query }, i) => (
      <li key={i}>
        <a
          class={'lg-r ' + levelGroup(levelOf(row))}
          href={href('/logs', {
            q: query,
            t: `${row.timeMs - AROUND_MS}..${row.timeMs + AROUND_MS}`,
          })}
        >
          <span class="lg-t mono">{timeOf(row, nearMs)}</span>
          <span class="lv">{levelOf(row)}</span>
          <span class="lg-s">{inert(serviceOf(row))}</span>
          <LineText r={row} marks={markedTexts(query)} />
        </a>
      </li>
    ))}
  </ul>
);
