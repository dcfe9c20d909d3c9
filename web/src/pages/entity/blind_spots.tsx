// Says what capture cannot see of a service. Shows nothing if no such gap is known.
import type { EntityDetail } from '../../api/entities.ts';
import { query } from '../../api/prom.ts';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { param } from '../../state/url.ts';
import { blindSpotQuery, blindSpots, type Finding } from './blind_spot_text.ts';

const REFRESH_MS = 30_000;

export default function BlindSpots({ entity }: { entity: EntityDetail }) {
  const sentences = useAsk(
    async (s) => {
      const { fromMs, toMs } = range.peek(),
        reply = await query(blindSpotQuery(entity, toMs - fromMs), toMs, s);
      return blindSpots(reply.data.result as Finding[]);
    },
    [Math.floor(range.value.toMs / REFRESH_MS), param('t')],
  ).value.data;
  if (!sentences?.length) return null;
  return (
    <section class="panel px-notice" aria-labelledby="blind-spots">
      <h2 id="blind-spots" class="h2">
        What capture cannot see
      </h2>
      <ul>
        {sentences.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </section>
  );
}
