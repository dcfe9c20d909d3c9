// The script, widget and arguments of a PxL panel. Loaded on first use.
import { getSchema, getScript, listScripts } from '../../api/pxl.ts';
import type { PxlQuery } from '../../lib/dash/model.ts';
import { formVariables, widgetsOf } from '../../lib/pxl/vis.ts';
import { Fld } from '../../parts/ask.tsx';
import { Choose } from '../../parts/choose.tsx';
import { useAsk } from '../../state/live.ts';
import { ArgumentForm } from '../../widgets/arguments.tsx';

const options = (list: readonly { name: string }[]): [string, string][] =>
  list.map(({ name }) => [name, name]);

export default function EditPxl({
  query,
  onChange,
}: {
  query: PxlQuery;
  onChange: (query: PxlQuery) => void;
}) {
  const scripts = useAsk(listScripts, []).value.data ?? [],
    entities = useAsk(getSchema, []).value.data?.entities ?? {},
    vis =
      useAsk((s) => getScript(query.script, s), [query.script], query.script).value.data?.vis ??
      null;
  const setArgument = (name: string, value: string | undefined): void => {
    const others = Object.entries(query.args).filter(([key]) => key !== name);
    onChange({ ...query, args: Object.fromEntries(value ? [...others, [name, value]] : others) });
  };
  return (
    <section class="drawer-s" aria-label="PxL">
      <Fld label="Script" hint="Write and save your own scripts on the Live page.">
        <Choose
          label="Script"
          value={query.script}
          options={options(scripts)}
          onPick={(script) => onChange({ script, widget: '', args: {} })}
        />
      </Fld>
      <Fld label="Widget">
        <Choose
          label="Widget"
          value={query.widget}
          options={[['', 'First widget'], ...options(widgetsOf(vis))]}
          onPick={(widget) => onChange({ ...query, widget })}
        />
      </Fld>
      <ArgumentForm
        variables={formVariables(vis)}
        args={query.args}
        entities={entities}
        onChange={setArgument}
      />
      <span class="faint small">Arguments may contain $variables.</span>
    </section>
  );
}
