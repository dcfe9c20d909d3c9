// A job of targets: added and changed here, used at once.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { saveJob, type Job } from '../../api/targets.ts';
import { Fld } from '../../parts/ask.tsx';
import { Duration, FormFields, useForm } from '../../parts/field.tsx';
import { PairsField } from '../../parts/pairs.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Glyph } from '../../parts/state.tsx';
import { toast } from '../../state/toast.ts';
import { emptyJob, nameFor, readTargets } from './jobs.ts';

const urlOf = (j: Job): string => j.targets.map((t) => `${j.scheme}://${t}${j.path}`).join('\n');

export function JobForm({
  before,
  taken,
  onDone,
}: {
  before: Job | null;
  taken: readonly string[];
  onDone: (saved: boolean) => void;
}) {
  const [text, setText] = useState(before ? urlOf(before) : ''),
    [d, setD] = useState(before ?? emptyJob()),
    [busy, setBusy] = useState(false),
    [error, setError] = useState(''),
    form = useForm(),
    read = readTargets(text, emptyJob()),
    name = d.name.trim() || (read.targets[0] ? nameFor(read.targets[0], taken) : '');
  const why = read.wrong || form.wrong,
    put = (c: Partial<typeof d>): void => setD({ ...d, ...c });
  const save = (e: Event): void => {
    e.preventDefault();
    if (why || busy) return;
    setBusy(true);
    setError('');
    const { scheme, path, targets } = read,
      { interval_ms, labels, username, password, token, any_certificate } = d;
    saveJob(
      {
        name,
        targets,
        scheme,
        path,
        interval_ms,
        labels,
        username,
        password,
        token,
        any_certificate,
      },
      before?.id,
    ).then(
      () => {
        toast({
          kind: 'ok',
          text: `Job “${name}” saved`,
          detail: 'The first scrape runs within one interval.',
        });
        onDone(true);
      },
      (x: unknown) => {
        setError(messageOf(x));
        setBusy(false);
      },
    );
  };
  return (
    <FormFields value={form.fields}>
      <form
        class="panel pbox inset"
        onSubmit={save}
        aria-label={before ? `Edit ${before.name}` : 'New scrape job'}
      >
        <Fld
          label="Targets"
          hint={text.trim() && read.wrong ? undefined : 'host:port or URL, one per line'}
        >
          <textarea
            class="inp area mono"
            rows={Math.min(8, Math.max(2, text.split('\n').length))}
            data-first
            value={text}
            spellcheck={false}
            placeholder="tower-1:9100"
            aria-invalid={!!text.trim() && !!read.wrong}
            onInput={(e) => setText(e.currentTarget.value)}
          />
        </Fld>
        {text.trim() && read.wrong && <p class="small c-warn">{read.wrong}</p>}
        <div class="fld-3">
          <Fld label="Job">
            <input
              class="inp"
              value={d.name}
              maxLength={200}
              placeholder={name || 'value of the job label'}
              onInput={(e) => put({ name: e.currentTarget.value })}
            />
          </Fld>
          <Duration
            label="Scrape interval"
            ms={d.interval_ms}
            none=""
            onChange={(interval_ms) => put({ interval_ms })}
          />
        </div>
        <details
          class="more-opts"
          open={!!(d.username || d.token || d.any_certificate || Object.keys(d.labels).length)}
        >
          <summary class="small">Labels, authentication and TLS</summary>
          <PairsField
            label="Labels"
            hint="added to every series of this job"
            value={d.labels}
            known={['env', 'team', 'region']}
            onChange={(labels) => put({ labels })}
          />
          <div class="fld-3">
            <Fld label="Username">
              <input
                class="inp"
                value={d.username}
                autocomplete="off"
                onInput={(e) => put({ username: e.currentTarget.value })}
              />
            </Fld>
            <Fld label="Password">
              <input
                class="inp"
                type="password"
                value={d.password}
                autocomplete="new-password"
                onInput={(e) => put({ password: e.currentTarget.value })}
              />
            </Fld>
            <Fld label="Bearer token" hint="instead of a username and password">
              <input
                class="inp"
                type="password"
                value={d.token}
                autocomplete="new-password"
                onInput={(e) => put({ token: e.currentTarget.value })}
              />
            </Fld>
          </div>
          <label class="chk">
            <input
              type="checkbox"
              checked={d.any_certificate}
              onChange={(e) => put({ any_certificate: e.currentTarget.checked })}
            />
            Skip TLS certificate verification
          </label>
        </details>
        {error && (
          <p class="stale-note bad" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
        <div class="prow">
          <button
            type="submit"
            class="ctl sm primary"
            disabled={busy || !!why}
            title={why || undefined}
          >
            {before ? 'Save' : 'Add'}
          </button>
          <button type="button" class="ctl sm ghost" onClick={() => onDone(false)}>
            Cancel
          </button>
        </div>
        {before && <ResourceSource kind="scrape_job" name={before.id} />}
      </form>
    </FormFields>
  );
}
