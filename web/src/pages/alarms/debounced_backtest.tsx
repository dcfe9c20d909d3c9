// Runs a backtest whenever the settings have stopped changing.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Panel } from '../../parts/empty.tsx';
import { useLate } from '../../state/late.ts';
import { useAsk } from '../../state/live.ts';

export function DebouncedBacktest<S, R>({
  settings,
  run,
  children,
}: {
  settings: S;
  run: (settings: S, signal: AbortSignal) => Promise<R>;
  children: (result: R) => ComponentChildren;
}) {
  const late = useLate(settings, JSON.stringify(settings)),
    key = JSON.stringify(late),
    [turn, setTurn] = useState(0),
    l = useAsk((s) => run(late, s), [key, turn], key).value;
  return (
    <div class={'stack backtest' + (l.loading && l.data ? ' stale' : '')}>
      <Panel l={l} what="the backtest" again={() => setTurn(turn + 1)}>
        {children}
      </Panel>
    </div>
  );
}
