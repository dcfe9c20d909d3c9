// A PxL panel: one widget of a library script or a saved script. Loaded on first use.
import { useMemo, useState } from 'preact/hooks';
import { capturesRequests, getCaptureStatus, getScript } from '../../api/pxl.ts';
import type { PxlQuery } from '../../lib/dash/model.ts';
import { hasSideEffects, onlyWidget, widgetsFor, widgetsOf } from '../../lib/pxl/vis.ts';
import { Empty, Fault, Panel } from '../../parts/empty.tsx';
import { later } from '../../parts/later.tsx';
import { Modal } from '../../parts/pop.tsx';
import { useAsk } from '../../state/live.ts';
import { RowDetails } from '../../widgets/row_details.tsx';
import { isPartial, useRun } from '../../widgets/run.ts';
import { mayRunScripts, SignInPrompt } from '../../widgets/sign_in.tsx';
import type { OpenRow } from '../../widgets/table.tsx';
import { WidgetBody } from '../../widgets/widget.tsx';

const PartialNotice = later(() => import('../../widgets/fleet.tsx')),
  NOTICE_PX = 24;

interface Props {
  /** With the dashboard's variables substituted. */
  query: PxlQuery;
  width: number;
  height: number;
}

export default function PxlBody(props: Props) {
  return mayRunScripts() ? <ScriptWidget key={props.query.script} {...props} /> : <SignInPrompt />;
}

function ScriptWidget({ query, width, height }: Props) {
  const stored = useAsk((s) => getScript(query.script, s), []).value,
    script = stored.data,
    refused = !!script && hasSideEffects(script.script),
    [openRow, setOpenRow] = useState<OpenRow | null>(null),
    isChosen = (w: { name: string }): boolean => !query.widget || w.name === query.widget;
  const source = useMemo(() => {
    if (!script || refused) return null;
    const widget = widgetsOf(script.vis).find(isChosen);
    return { script: script.script, vis: widget ? onlyWidget(script.vis, widget) : script.vis };
  }, [script, query.widget]);
  const { l, again } = useRun(source, query.args),
    isEmpty = l.data?.stats.rows_scanned === 0 && l.data.tables.every((t) => !t.rows.length),
    capture = useAsk(isEmpty ? getCaptureStatus : null, [isEmpty]).value.data;
  if (stored.error) return <Fault l={stored} what={`the script ${query.script}`} />;
  if (refused)
    return (
      <Empty
        icon="alert"
        title="A panel cannot run a script that exports data or attaches probes"
      />
    );
  return (
    <>
      {l.data && isPartial(l.data) && <PartialNotice result={l.data} />}
      <Panel l={l} what="this panel" again={again}>
        {(run) => {
          const widget = widgetsFor(run.source.vis, run.tables).find(isChosen);
          if (!widget)
            return <Empty icon="alert" title={`${query.script} has no widget "${query.widget}"`} />;
          if (isEmpty && capture && !capturesRequests(capture))
            return (
              <Empty icon="clock" title="No data in this time range">
                Capture is not active on this server.
              </Empty>
            );
          return (
            <WidgetBody
              key={widget.name}
              widget={widget}
              table={run.tables.find((t) => t.name === widget.table)}
              run={run}
              size={{ width, height: height - (isPartial(run) ? NOTICE_PX : 0) }}
              openRow={openRow}
              onRow={setOpenRow}
            />
          );
        }}
      </Panel>
      {openRow && (
        <Modal label="Row details" onClose={() => setOpenRow(null)}>
          <RowDetails {...openRow} onClose={() => setOpenRow(null)} />
        </Modal>
      )}
    </>
  );
}
