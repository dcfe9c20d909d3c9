// The health checks: those that fail with their findings and remedy, then the names of those that pass.
import type { Status } from '../../api/status.ts';
import { CodeSpans } from '../../parts/code_spans.tsx';
import { StateBadge } from '../../parts/state.tsx';

export function HealthChecks({ s }: { s: Status }) {
  const checks = s.checks ?? [],
    failing = checks.filter((check) => check.level !== 'ok'),
    passing = checks.filter((check) => check.level === 'ok');
  if (!checks.length) return null;
  return (
    <section class="panel" aria-labelledby="hc">
      <header>
        <h2 id="hc">Health checks</h2>
        <span class="sub" title={passing.map((check) => check.title).join(', ')}>
          {passing.length} of {checks.length} pass
        </span>
      </header>
      {failing.map((check) => (
        <div key={check.id} class="health-check">
          <span>
            <StateBadge
              s={check.level === 'error' ? 'alarm' : 'undet'}
              word={check.level.toUpperCase()}
            />
          </span>
          <b>{check.title}</b>
          <div>
            {check.findings.map((finding) => (
              <p key={finding}>
                <CodeSpans text={finding} />
              </p>
            ))}
            <p class="sub">
              <CodeSpans text={check.what_to_do} />
            </p>
          </div>
        </div>
      ))}
    </section>
  );
}
