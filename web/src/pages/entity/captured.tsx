// The requests, CPU profile or processes that eBPF capture recorded for an entity.
import { useState } from 'preact/hooks';
import type { EntityDetail } from '../../api/entities.ts';
import { getCaptureStatus } from '../../api/pxl.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Modal } from '../../parts/pop.tsx';
import { useAsk } from '../../state/live.ts';
import { CaptureNotice } from '../../widgets/capture_notice.tsx';
import PartialNotice from '../../widgets/fleet.tsx';
import { Grid } from '../../widgets/grid.tsx';
import { RowDetails } from '../../widgets/row_details.tsx';
import { isPartial, useRun } from '../../widgets/run.ts';
import { mayRunScripts, SignInPrompt } from '../../widgets/sign_in.tsx';
import type { OpenRow } from '../../widgets/table.tsx';
import { captureScript, hasKnownProtocol, type CaptureView } from './capture_script.ts';
import RecordValues from './record_values.tsx';

interface Props {
  entity: EntityDetail;
  view: CaptureView;
  /** Shows nothing if there are no rows. */
  isOptional?: boolean;
}

export default function Captured({ entity, view, isOptional }: Props) {
  const args = entity.selectors.capture,
    keys = Object.keys(args),
    allowed = mayRunScripts(),
    { l, again } = useRun(
      allowed && keys.length ? captureScript(view, entity.name, keys) : null,
      args,
    ),
    status = useAsk(allowed && view === 'profile' ? getCaptureStatus : null, [allowed]).value.data,
    [openRow, setOpenRow] = useState<OpenRow | null>(null),
    close = (): void => setOpenRow(null),
    partial = l.data && isPartial(l.data) && <PartialNotice result={l.data} />,
    // It has no service metrics, so its tab does not know that it is captured.
    isClientOnly =
      (view === 'requests' || view === 'messages') &&
      !isOptional &&
      entity.type === 'service' &&
      !entity.signals.includes('capture'),
    hasOthers = view === 'requests' && !hasKnownProtocol(entity.name);
  if (l.data?.tables.some((t) => t.rows.length))
    return (
      <>
        {partial}
        {isClientOnly && <RecordValues entity={entity} />}
        <Panel l={l} what="captured data">
          {(run) => (
            <Grid run={run} stale={false} stored={null} openRow={openRow} onRow={setOpenRow} />
          )}
        </Panel>
        {hasOthers && <Captured entity={entity} view="messages" isOptional />}
        {openRow && (
          <Modal label="Row details" onClose={close}>
            <RowDetails {...openRow} onClose={close} />
          </Modal>
        )}
      </>
    );
  if (isOptional) return null;
  if (hasOthers && l.data) return <Captured entity={entity} view="messages" />;
  // The other tabs have content without capture.
  if (view !== 'profile' && !entity.signals.includes('capture')) return null;
  const empty = (
    <Empty
      icon={view === 'profile' ? 'flame' : 'live'}
      title={`No ${view === 'profile' ? 'CPU profile' : `captured ${view === 'processes' ? view : 'requests'}`} in this time range`}
    >
      This data comes from eBPF capture, which keeps only recent rows.
    </Empty>
  );
  return (
    <>
      {partial}
      <section class="panel" aria-label="Captured data">
        {!allowed ? (
          <SignInPrompt />
        ) : keys.length ? (
          <Panel l={l} what="captured data" again={again}>
            {() => empty}
          </Panel>
        ) : (
          empty
        )}
      </section>
      {status && <CaptureNotice status={status} />}
    </>
  );
}
