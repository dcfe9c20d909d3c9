// What changed: the events of an entity, as a list or as the sentences that lead its page.
import { useState } from 'preact/hooks';
import type { ChangeEvent, EntityFilter, Period } from '../api/events.ts';
import { displayName } from '../lib/entity.ts';
import { clock, fullTime } from '../lib/timespec.ts';
import { entityHref } from '../state/entity_links.ts';
import { useEvents } from '../state/markers.tsx';
import { serverNow } from '../state/time.ts';
import { environment } from '../state/url.ts';
import { Empty, Panel } from './empty.tsx';

const ROWS = 8;

function Title({ event: { title, group, entities, url } }: { event: ChangeEvent }) {
  const text = title.replace(/\.+$/, '');
  if (group && entities[0])
    return (
      <a class="link" href={entityHref(entities[0], { tab: 'errors', group })}>
        {text}
      </a>
    );
  if (/^https?:\/\//i.test(url))
    return (
      <a class="link" href={url} target="_blank" rel="noreferrer noopener">
        {text}
      </a>
    );
  return <>{text}</>;
}

/** "Version 1.5.0 was deployed at 08:21. New exception: KeyError." */
export function ChangeSentences({ entity, period }: { entity: EntityFilter; period?: Period }) {
  const changes = useEvents(entity, period).data?.changes ?? [];
  return (
    <>
      {changes.map((event) => (
        <span key={event.id} class="change-sentence" title={fullTime(event.time_ms)}>
          {' '}
          <Title event={event} />
          {event.group ? '.' : ` at ${clock(event.time_ms, serverNow())}.`}
        </span>
      ))}
    </>
  );
}

function Row({ event, of }: { event: ChangeEvent; of?: EntityFilter }) {
  const subject = event.entities[0],
    description = event.title.endsWith(event.description) ? '' : event.description,
    detail = [description, event.author && `By ${event.author}`].filter(Boolean).join(' · ');
  return (
    <li>
      <time class="faint" title={fullTime(event.time_ms)}>
        {clock(event.time_ms, serverNow(), true)}
      </time>
      <span class="break">
        {subject && subject.name !== of?.name && (
          <>
            <a class="link" href={entityHref(subject)}>
              {displayName(subject)}
            </a>
            {': '}
          </>
        )}
        <Title event={event} />
        {detail && <span class="faint small blk">{detail}</span>}
      </span>
    </li>
  );
}

/** Without an entity, it lists the events of the selected environment. */
export default function Changes({ entity, period }: { entity?: EntityFilter; period?: Period }) {
  const loaded = useEvents(entity ?? { environment: environment.value || undefined }, period),
    [expanded, setExpanded] = useState(false),
    count = loaded.data?.events.length ?? 0;
  return (
    <section class="panel" aria-label="Changes">
      <header>
        <h2>Changes</h2>
        {count > ROWS && (
          <span class="r">
            <button type="button" class="link" onClick={() => setExpanded(!expanded)}>
              {expanded
                ? 'Show fewer'
                : `Show ${loaded.data?.truncated ? 'the newest' : 'all'} ${count}`}
            </button>
          </span>
        )}
      </header>
      <Panel l={loaded} what="the changes">
        {({ events }) =>
          events.length ? (
            <ul class="change-list">
              {events.slice(0, expanded ? count : ROWS).map((event) => (
                <Row key={event.id} event={event} of={entity} />
              ))}
            </ul>
          ) : (
            <Empty icon="check" title="No changes in this time range">
              Deployments, restarts and new exceptions appear here.
            </Empty>
          )
        }
      </Panel>
    </section>
  );
}
