// The parts of Live and PxL panels that concern agents and other nodes. Loaded on first use.
import { useState } from 'preact/hooks';
import { getAgents } from '../api/agents.ts';
import { runScript, type ScriptResult } from '../api/pxl.ts';
import { inert } from '../lib/logs/line.ts';
import { ENTITIES_SCRIPT, mergeEntities, partialText, type Entities } from '../lib/pxl/fleet.ts';
import { Modal } from '../parts/pop.tsx';
import { Glyph } from '../parts/state.tsx';
import { href } from '../state/url.ts';

export const countCapturingAgents = async (signal: AbortSignal): Promise<number> =>
  (await getAgents(signal)).agents.filter((a) => a.scripts).length;

export async function loadEntities(known: Entities, signal: AbortSignal): Promise<Entities> {
  const { tables } = await runScript({ script: ENTITIES_SCRIPT, vis: null }, {}, false, signal);
  return mergeEntities(known, tables);
}

/** Names the nodes that are missing from a result, and opens its warnings. */
export default function PartialNotice({ result }: { result: ScriptResult }) {
  const [open, setOpen] = useState(false),
    { incomplete, warnings = [] } = result;
  return (
    <div class="px-partial">
      <Glyph s="undet" />
      <span class="cut" role="status">
        {partialText(incomplete, warnings)}
      </span>
      <button type="button" class="ctl sm ghost" onClick={() => setOpen(true)}>
        Details
      </button>
      {open && (
        <Modal label="Warnings" onClose={() => setOpen(false)}>
          <div class="pbox ask break">
            <h2 class="h2 ask-h">Warnings</h2>
            {incomplete.length > 0 && <p>Missing nodes: {inert(incomplete.join(', '))}</p>}
            <ul class="results">
              {warnings.map((warning) => (
                <li key={warning}>{inert(warning)}</li>
              ))}
            </ul>
            <div class="prow">
              <button type="button" class="ctl" onClick={() => setOpen(false)}>
                Close
              </button>
              {incomplete.length > 0 && (
                <a class="ctl ghost" href={href('/agents')}>
                  Open Agents
                </a>
              )}
            </div>
          </div>
        </Modal>
      )}
    </div>
  );
}
