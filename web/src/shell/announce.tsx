// Says a new ALARM to those who do not see the badge: to screen readers in the only assertive words of the interface,
// and to a desktop whose person asked for it. A tab in the background is kept up to date for this, slowly.
import { useEffect, useRef, useState } from 'preact/hooks';
import { listAlarms } from '../api/alarms.ts';
import { getFrame } from '../api/frame.ts';
import { forText } from '../lib/alarm_words.ts';
import { frame } from '../state/live.ts';
import { notice } from '../state/notices.ts';
import { hidden } from '../state/time.ts';

const LOOKED_AT = 50,
  BACKGROUND_MS = 15_000;

export function Announce() {
  const f = frame.value.data,
    firing = f?.alarms_ringing ?? null,
    newest = f?.newest_alarm_ms ?? null,
    before = useRef<number | null>(null),
    [words, setWords] = useState('');
  useEffect(() => {
    const was = before.current;
    before.current = newest;
    if (!firing) setWords('');
    if (newest === null || was === null || newest <= was) return;
    const stop = new AbortController();
    listAlarms({ state: 'ALARM', limit: LOOKED_AT }, stop.signal).then(
      (l) => {
        const fresh = l.alarms
          .filter((a) => a.since_ms > was)
          .sort((a, b) => b.since_ms - a.since_ms);
        if (!fresh.length) return;
        setWords(
          `FIRING: ${fresh[0]!.name} ${forText(fresh[0]!.labels)}.${fresh.length > 1 ? ` ${fresh.length} new alarms.` : ''}`,
        );
        notice(fresh);
      },
      () => setWords(`Firing alarms: ${firing}.`),
    );
    return () => stop.abort();
  }, [firing, newest]);
  useEffect(() => {
    let timer: ReturnType<typeof setInterval> | undefined;
    const off = hidden.subscribe((away) => {
      clearInterval(timer);
      if (away)
        timer = setInterval(() => {
          getFrame().then(
            (data) => {
              if (hidden.peek()) frame.value = { ...frame.peek(), data };
            },
            () => undefined, // the page asks again when it is looked at
          );
        }, BACKGROUND_MS);
    });
    return () => {
      clearInterval(timer);
      off();
    };
  }, []);
  return (
    <div class="vh" aria-live="assertive" role="alert">
      {words}
    </div>
  );
}
