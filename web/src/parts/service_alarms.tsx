// Alarms about a service that fired in the time range, linked from its traces and charts.
import { alarmsOfEntity, getStrips } from '../api/alarms.ts';
import { useAsk } from '../state/live.ts';
import { range } from '../state/time.ts';
import { href, param } from '../state/url.ts';
import { Glyph } from './state.tsx';

const SHOWN = 3,
  DUE_MS = 30_000;

export function ServiceAlarms({ service }: { service: string }) {
  const r = range.value,
    fired =
      useAsk(
        async (s) => {
          const { alarms: mine } = await alarmsOfEntity(
            { type: 'service', name: service, namespace: param('ns'), environment: param('env') },
            s,
          );
          if (!mine.length) return [];
          const { strips } = await getStrips(
            r.fromMs,
            r.toMs,
            mine.map((a) => a.id),
            s,
          );
          return mine.filter((a) => strips[a.id]?.some((seg) => seg[2] === 'ALARM'));
        },
        [service, Math.floor(r.toMs / DUE_MS), r.toMs - r.fromMs],
      ).value.data ?? [];
  return (
    <>
      {fired.slice(0, SHOWN).map((a) => (
        <a
          key={a.id}
          class="chip ring"
          href={href(`/alarms/${encodeURIComponent(a.id)}`, { t: param('t') || undefined })}
          title="This alarm fired in this time range"
        >
          <Glyph s="alarm" /> {a.name}
        </a>
      ))}
      {fired.length > SHOWN && (
        <a class="link small" href={href('/alarms', { q: service })}>
          {fired.length - SHOWN} more
        </a>
      )}
    </>
  );
}
