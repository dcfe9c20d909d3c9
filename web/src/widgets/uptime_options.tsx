// The parts of the monitor form for HTTP requests and for the schedule of a job.
import { useState } from 'preact/hooks';
import { Fld } from '../parts/ask.tsx';
import { Duration } from '../parts/field.tsx';
import { SecretHeaders, SecretInput } from '../parts/secrets.tsx';
import { Seg } from '../parts/seg.tsx';
import { AUTH_NAMES, type Draft } from './uptime_settings.ts';

interface Props {
  draft: Draft;
  set: (change: Partial<Draft>) => void;
}

function Text({
  draft,
  set,
  field,
  placeholder,
}: Props & {
  field: 'statuses' | 'username' | 'schedule' | 'time_zone';
  placeholder?: string;
}) {
  return (
    <input
      class="inp"
      value={draft[field]}
      autocomplete="off"
      spellcheck={false}
      onInput={(e) => set({ [field]: e.currentTarget.value })}
      placeholder={placeholder}
    />
  );
}

export function HttpOptions(props: Props) {
  const { draft: d, set } = props,
    [open] = useState(!!d.statuses || d.auth !== 'none' || d.header_rows.length > 0);
  return (
    <details class="more-opts" open={open}>
      <summary class="small">Accepted statuses, authentication and headers</summary>
      <div class="step request-options">
        <Fld label="Accepted statuses" hint="For example: 200-299, 401">
          <Text {...props} field="statuses" placeholder="200-399" />
        </Fld>
        <div class="fld">
          <span class="label">Authentication</span>
          <div class="prow">
            <Seg
              label="Authentication"
              value={d.auth}
              options={Object.entries(AUTH_NAMES) as [Draft['auth'], string][]}
              onPick={(auth) => set({ auth })}
            />
          </div>
        </div>
        {d.auth === 'basic' && (
          <div class="fld-3">
            <Fld label="Username">
              <Text {...props} field="username" />
            </Fld>
            <Fld label="Password">
              <SecretInput
                label="Password"
                value={d.password}
                onChange={(password) => set({ password })}
              />
            </Fld>
          </div>
        )}
        {d.auth === 'bearer' && (
          <Fld label="Token">
            <SecretInput
              label="Token"
              value={d.bearer_token}
              onChange={(bearer_token) => set({ bearer_token })}
            />
          </Fld>
        )}
        <SecretHeaders
          label="Headers"
          headers={d.header_rows}
          onChange={(header_rows) => set({ header_rows })}
        />
      </div>
    </details>
  );
}

export function HeartbeatOptions(props: Props) {
  const { draft: d, set } = props;
  return (
    <>
      <div class="prow">
        <Seg
          label="Schedule"
          value={d.timing}
          options={[
            ['period', 'Fixed period'],
            ['cron', 'Cron schedule'],
          ]}
          onPick={(timing) => set({ timing })}
        />
      </div>
      <div class="fld-3">
        {d.timing === 'cron' ? (
          <>
            <Fld label="Cron expression">
              <Text {...props} field="schedule" placeholder="0 3 * * 1-5" />
            </Fld>
            <Fld label="Time zone" hint="Of the job’s host">
              <input
                class="inp"
                list="time-zones"
                placeholder="UTC"
                value={d.time_zone}
                onInput={(e) => set({ time_zone: e.currentTarget.value })}
              />
            </Fld>
            <datalist id="time-zones">
              {Intl.supportedValuesOf('timeZone').map((zone) => (
                <option key={zone} value={zone} />
              ))}
            </datalist>
          </>
        ) : (
          <Duration
            label="Period"
            ms={d.period_ms}
            none=""
            onChange={(period_ms) => set({ period_ms })}
          />
        )}
        <Duration
          key="grace"
          label="Grace period"
          ms={d.grace_ms}
          none="automatic"
          onChange={(grace_ms) => set({ grace_ms })}
        />
      </div>
      <p class="small faint">
        The job requests a secret URL when it ends. The monitor is down if the job reports a
        failure, or if its request is late by more than the grace period.
      </p>
    </>
  );
}
