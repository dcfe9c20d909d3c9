// "Alert when unusual": creates an anomaly alarm without leaving the chart.
import { useState } from 'preact/hooks';
import { listDefinitions, listMonitors } from '../../api/definitions.ts';
import { displayName } from '../../lib/entity.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Choose } from '../../parts/choose.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { anomalyRequest, chartSelection, type AnomalyRequest } from '../../state/chart_actions.ts';
import { entityInUrl } from '../../state/entity_links.ts';
import { useAsk } from '../../state/live.ts';
import { useQueryEntity } from '../../state/markers.tsx';
import { toast } from '../../state/toast.ts';
import { environment, go, href } from '../../state/url.ts';
import { AnomalyBacktest } from './anomaly_backtest.tsx';
import { AnomalyFields, useAnomalyEditor } from './anomaly_fields.tsx';
import {
  anomalyCondition,
  newMonitor,
  pageOfMonitor,
  querySettings,
  unusedName,
} from './anomaly_settings.ts';
import { withExport } from './chart_export.ts';

function close(): void {
  anomalyRequest.value = null;
  chartSelection.value = null;
}

export default function AnomalyDialog({ title, queries }: AnomalyRequest) {
  const [index, setIndex] = useState(0),
    form = useForm(),
    source = queries[index]!,
    queried = useQueryEntity([source.query]),
    entity = entityInUrl() ?? queried,
    [monitors, definitions] = useAsk((s) => Promise.all([listMonitors(s), listDefinitions(s)]), [])
      .value.data ?? [[], []],
    name = unusedName(
      `${title} anomaly${entity ? ` in ${displayName(entity)}` : ''}`,
      [...monitors, ...definitions].map((x) => x.name),
    ),
    editor = useAnomalyEditor(newMonitor(name, source)),
    duplicate = monitors.find((m) => m.alarm && m.query === editor.m.query.trim());
  const create = async (): Promise<void> => {
    const saved = await withExport(source, editor.save);
    toast({
      kind: 'ok',
      text: `“${saved.name}” created`,
      action: { label: 'Open', run: () => go(...pageOfMonitor(saved)) },
    });
  };
  return (
    <FormFields value={form.fields}>
      <Ask
        title="Alert when unusual"
        verb="Create alarm"
        ready={!editor.missing && !form.wrong}
        onClose={close}
        run={create}
      >
        {queries.length > 1 && (
          <Fld label="Chart query">
            <Choose
              label="Chart query"
              value={String(index)}
              options={queries.map((q, i) => [String(i), q.query])}
              onPick={(value) => {
                setIndex(Number(value));
                editor.set(querySettings(queries[Number(value)]!));
              }}
            />
          </Fld>
        )}
        {duplicate && (
          <p class="small c-warn break">
            This query already has an alarm:{' '}
            <a class="link" href={href(`/alarms/definitions/${encodeURIComponent(duplicate.id!)}`)}>
              {duplicate.name}
            </a>
          </p>
        )}
        <AnomalyFields editor={editor} hidesQuery />
        <div class="in-words" role="status">
          <span class="label">Fires when</span>
          <p>{anomalyCondition(editor.m)}</p>
        </div>
        {source.exportScript && !duplicate ? (
          <p class="small dim break">
            This also creates a schedule that exports the chart every minute as the metric{' '}
            {source.query}
            {environment.value && ', for all environments'}. There is no history to backtest, and
            the alarm can fire after 30 minutes.
          </p>
        ) : (
          <AnomalyBacktest monitor={editor.m} />
        )}
      </Ask>
    </FormFields>
  );
}
