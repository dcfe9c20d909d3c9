// The script that the page runs: a stored one, or the user's edit of it. An edit is kept in the URL if it fits.
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { getScript, type Script } from '../../api/pxl.ts';
import { parseVis, type Source } from '../../lib/pxl/vis.ts';
import { formatQuery } from '../../lib/query_string.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { param, setParams } from '../../state/url.ts';

/** The text of both editor tabs. */
export interface Texts {
  script: string;
  vis: string;
}

export const SCRATCH: Script = {
  name: 'new',
  title: 'New script',
  description: 'Write a script, or paste one with its vis.json.',
  saved: false,
  script: `import px

df = px.DataFrame('http_events', start_time='-5m')
df.service = df.ctx['service']
df = df[df.trace_role == 2]
df = df.groupby(['service', 'resp_status']).agg(
    requests=('latency', px.count),
)
px.display(df, 'requests')
`,
  vis: null,
};

/** Below the 8 KB request line that proxies commonly accept. */
const QUERY_CHARACTERS_MAX = 7000;

const textsOf = (s: Source | null): Texts => ({
  script: s?.script ?? '',
  vis: s?.vis ? JSON.stringify(s.vis, null, 2) : '',
});

export interface SourceState {
  stored: Loaded<Script>;
  /** Null until the stored script has loaded. */
  source: Source | null;
  edited: boolean;
  /** The version of the saved script on which the edit is based. */
  baseVersion: number | undefined;
  /** What the editor shows. It takes effect with `apply`. */
  draft: Texts;
  setDraft: (change: Partial<Texts>) => void;
  /** Leaving the page would lose text. */
  unsaved: boolean;
  /** Returns the draft as a script, or the reason why its layout is invalid. */
  apply: () => Source | Error;
  /** Also loads the stored script again. */
  discard: () => void;
}

export function useSource(name: string): SourceState {
  const [version, setVersion] = useState(0),
    [oversized, setOversized] = useState<Source | null>(null),
    [typed, setTyped] = useState<Partial<Texts>>({}),
    stored = useAsk(
      async (s) => (name === SCRATCH.name ? SCRATCH : getScript(name, s)),
      [name, version],
    ).value,
    base = stored.data,
    script = param('script'),
    vis = param('vis'),
    baseVersion = Number(param('base')) || base?.version;
  const source = useMemo((): Source | null => {
    if (oversized || !base) return oversized;
    const layout = vis ? parseVis(vis) : base.vis;
    return {
      script: script || base.script,
      vis: layout instanceof Error ? null : (layout ?? null),
    };
  }, [base, script, vis, oversized]);
  const applied = useMemo(() => textsOf(source), [source]),
    draft = { ...applied, ...typed };
  // Back and Forward replace the text in the editor.
  useLayoutEffect(() => setTyped({}), [script, vis]);

  const apply = (): Source | Error => {
    const layout = parseVis(draft.vis);
    if (layout instanceof Error) return layout;
    const next = { script: draft.script, vis: layout },
      sameLayout = JSON.stringify(layout) === JSON.stringify(base?.vis ?? null),
      params = {
        script: next.script === base?.script ? undefined : next.script || '\n',
        vis: sameLayout ? undefined : JSON.stringify(layout ?? {}),
      },
      fits = formatQuery(params).length <= QUERY_CHARACTERS_MAX;
    setOversized(fits ? null : next);
    setParams(
      fits
        ? { ...params, base: params.script || params.vis ? baseVersion?.toString() : undefined }
        : { script: undefined, vis: undefined },
    );
    setTyped({});
    return next;
  };
  const discard = (): void => {
    setOversized(null);
    setTyped({});
    setParams({ script: undefined, vis: undefined, base: undefined });
    setVersion((n) => n + 1);
  };
  return {
    stored,
    source,
    edited: !!(script || vis || oversized),
    baseVersion,
    draft,
    setDraft: (change) => setTyped((before) => ({ ...before, ...change })),
    unsaved: !!oversized || draft.script !== applied.script || draft.vis !== applied.vis,
    apply,
    discard,
  };
}
