// "What changed?": a root-cause analysis of the time range in the URL.
import { useState } from 'preact/hooks';
import { findCauses, type Insights } from '../../api/insights.ts';
import { comparedRange } from '../../lib/causes.ts';
import { displayName, entityKey, type EntityRef } from '../../lib/entity.ts';
import { Causes, CausesPanel } from '../../parts/causes.tsx';
import Changes from '../../parts/changes.tsx';
import { Choose } from '../../parts/choose.tsx';
import { Fault } from '../../parts/empty.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { symptomInUrl, whatChangedRoute } from '../../state/cause_links.ts';
import { useEntities } from '../../state/entities.ts';
import { useAsk } from '../../state/live.ts';
import { now, range, refreshMs, serverNow } from '../../state/time.ts';
import { environment, go, param } from '../../state/url.ts';

export default function WhatChanged() {
  const scope = symptomInUrl(),
    [run, setRun] = useState(0),
    again = (): void => setRun(run + 1);
  return (
    <div class="page cause-page">
      <div class="head">
        <h1>What changed?</h1>
        <ScopePicker scope={scope} />
        <span class="grow" />
        <button type="button" class="ctl sm" onClick={again}>
          Analyze again
        </button>
      </div>
      <Analysis
        key={JSON.stringify([scope, param('t'), param('tenant'), run])}
        scope={scope}
        again={again}
      />
    </div>
  );
}

function ScopePicker({ scope }: { scope: EntityRef | null }) {
  const services = useEntities('service', '').data?.entities ?? [],
    offered = new Map([...services, ...(scope ? [scope] : [])].map((e) => [entityKey(e), e]));
  return (
    <Choose
      label="Affected service"
      value={scope ? entityKey(scope) : ''}
      options={[
        ['', 'All services and hosts'],
        ...[...offered].map(([key, e]) => [key, displayName(e)] as const),
      ]}
      onPick={(key) => go(...whatChangedRoute(undefined, offered.get(key) ?? null))}
    />
  );
}

function Analysis({ scope, again }: { scope: EntityRef | null; again: () => void }) {
  const analyze = (signal: AbortSignal): Promise<Insights> => {
    // Without automatic refresh, nothing else advances a relative range.
    if (!refreshMs.value) now.value = serverNow();
    return findCauses({ period: range.value, scope, environment: environment.value }, signal);
  };
  const l = useAsk(analyze, [refreshMs.value && range.value.toMs]).value;
  if (l.error || !l.data)
    return (
      <CausesPanel title="Root-cause analysis">
        {l.error ? (
          <Fault l={l} what="the analysis" again={again} />
        ) : (
          <Waiting rows={5} what="the analysis" sinceMs={l.sinceMs} />
        )}
      </CausesPanel>
    );
  return (
    <>
      <Causes report={l.data} expanded />
      <Changes period={comparedRange(l.data)} />
    </>
  );
}
