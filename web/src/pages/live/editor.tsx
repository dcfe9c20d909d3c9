// The editor drawer: the script, its layout, and saving and deleting.
import { useState } from 'preact/hooks';
import { deleteScript, listScripts, saveScript, type Script } from '../../api/pxl.ts';
import { can } from '../../api/session.ts';
import type { Schema } from '../../lib/pxl/language.ts';
import { parseVis } from '../../lib/pxl/vis.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Ico } from '../../parts/icon.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { Code } from '../../widgets/code.tsx';
import type { ScriptError } from '../../widgets/run.ts';
import { SCRATCH, type SourceState, type Texts } from './source.ts';

const TABS = [
  ['script', 'Script'],
  ['vis', 'Layout'],
] as const;

export const errorText = (e: ScriptError): string =>
  `Line ${e.line}, column ${e.column}: ${e.message}`;

export function EditorDrawer({
  stored,
  state,
  schema,
  scriptError,
  hidden,
  onRun,
  onClose,
  onStored,
}: {
  stored: Script;
  state: SourceState;
  schema: Schema | null;
  scriptError: ScriptError | null;
  hidden: boolean;
  onRun: () => void;
  onClose: () => void;
  /** With the name after saving, and with null after deleting. */
  onStored: (name: string | null) => void;
}) {
  const [tab, setTab] = useState<keyof Texts>('script'),
    [dialog, setDialog] = useState<'save' | 'delete' | null>(null),
    layout = parseVis(state.draft.vis),
    problem = layout instanceof Error ? layout.message : scriptError && errorText(scriptError),
    changed = state.edited || state.unsaved,
    may = can('pxl.write');
  return (
    <aside class="drawer px-editor" aria-label="Script editor" hidden={hidden}>
      <div class="sec-h drawer-h">
        <span class="cut">{stored.name}.pxl</span>
        {stored !== SCRATCH && (
          <span class="chip">{changed ? 'edited' : stored.saved ? 'saved' : 'library'}</span>
        )}
        <span class="grow" />
        {may && stored.saved && (
          <button
            type="button"
            class="ctl sm ghost icon"
            title="Delete script"
            onClick={() => setDialog('delete')}
          >
            <Ico n="trash" s />
          </button>
        )}
        {may && (
          <button
            type="button"
            class="ctl sm"
            disabled={layout instanceof Error}
            onClick={() => setDialog('save')}
          >
            {stored.saved || stored === SCRATCH ? 'Save' : 'Save a copy'}
          </button>
        )}
        <button type="button" class="ctl sm ghost icon" aria-label="Close editor" onClick={onClose}>
          <Ico n="x" s />
        </button>
      </div>
      <div class="prow px-tabs">
        <Seg label="File" value={tab} options={TABS} onPick={setTab} />
        {stored.saved && (
          <ResourceSource kind="pxl_script" name={stored.name} version={stored.version} />
        )}
        <span class="grow" />
        {changed && (
          <button type="button" class="ctl sm ghost" onClick={state.discard}>
            Discard changes
          </button>
        )}
        <button type="button" class="ctl sm" title="Ctrl+Enter" onClick={onRun}>
          <Ico n="play" s />
          Apply
        </button>
      </div>
      {TABS.map(([file]) => (
        <Code
          key={file}
          label={file === 'script' ? 'PxL script' : 'Layout in vis.json format'}
          text={state.draft[file]}
          hidden={tab !== file}
          schema={file === 'script' ? schema : null}
          error={file === 'script' ? scriptError : null}
          onInput={(text) => state.setDraft({ [file]: text })}
          onRun={onRun}
        />
      ))}
      {problem && (
        <p class="stale-note bad break" role="status">
          <Glyph s="alarm" />
          {problem}
        </p>
      )}
      {dialog === 'save' && !(layout instanceof Error) && (
        <SaveDialog
          script={{
            ...stored,
            script: state.draft.script,
            vis: layout,
            version: state.baseVersion,
          }}
          onSaved={onStored}
          onClose={() => setDialog(null)}
        />
      )}
      {dialog === 'delete' && (
        <Ask
          title={`Delete ${stored.name}?`}
          verb="Delete"
          danger
          onClose={() => setDialog(null)}
          run={async () => {
            await deleteScript(stored.name);
            onStored(null);
          }}
        >
          <p class="dim">Dashboard panels that use this script will stop working.</p>
        </Ask>
      )}
    </aside>
  );
}

function SaveDialog({
  script,
  onSaved,
  onClose,
}: {
  script: Script;
  onSaved: (name: string) => void;
  onClose: () => void;
}) {
  const scratch = script.name === SCRATCH.name,
    [name, setName] = useState(script.saved ? script.name : scratch ? '' : `my_${script.name}`),
    [description, setDescription] = useState(scratch ? '' : script.description),
    existing = useAsk(listScripts, []).value.data?.find((s) => s.name === name),
    reserved = name === SCRATCH.name || existing?.saved === false,
    replaces = existing?.saved && name !== script.name;
  return (
    <Ask
      title="Save script"
      verb={replaces ? 'Replace' : 'Save'}
      ready={name !== '' && !reserved}
      onClose={onClose}
      run={async () => {
        const { title, version } =
          name === script.name ? script : { title: name, version: replaces ? undefined : 0 };
        await saveScript({
          name,
          title,
          version,
          description,
          script: script.script,
          vis: script.vis,
        });
        onSaved(name);
      }}
    >
      <Fld
        label="Name"
        hint={
          reserved
            ? 'This name is reserved.'
            : replaces
              ? 'A saved script already has this name.'
              : ''
        }
      >
        <input
          class="inp"
          data-first
          value={name}
          onInput={(e) => setName(e.currentTarget.value.trim())}
        />
      </Fld>
      <Fld label="Description">
        <input
          class="inp"
          value={description}
          onInput={(e) => setDescription(e.currentTarget.value)}
        />
      </Fld>
    </Ask>
  );
}
