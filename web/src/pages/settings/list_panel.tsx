// The frame that the tables of members, invitations, sessions and audit entries share.
import type { ComponentChildren } from 'preact';
import { messageOf } from '../../api/http.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import type { Loaded } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';

interface Props {
  title: string;
  sub: string;
  actions?: ComponentChildren;
  above?: ComponentChildren;
  below?: ComponentChildren;
  loaded: Loaded<unknown>;
  reload: () => void;
  /** '' is the column of buttons. */
  columns: string[];
  rows: ComponentChildren[] | null | undefined;
  empty: string;
}

function ListBody({ title, loaded, reload, columns, rows, empty }: Props) {
  const what = 'the ' + title.toLowerCase();
  if (loaded.error) return <Fault l={loaded} what={what} again={reload} />;
  if (!rows) return <Waiting rows={2} what={what} sinceMs={loaded.sinceMs} />;
  if (!rows.length) return <Empty icon="user" title={empty} />;
  return (
    <div class="tx">
      <table class="tbl keys-t team-t cards-s">
        <thead>
          <tr>
            {columns.map((column) => (
              <th scope="col" key={column}>
                {column || <span class="vh">Actions</span>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{rows}</tbody>
      </table>
    </div>
  );
}

export const ListPanel = (props: Props) => (
  <section class="panel" aria-label={props.title}>
    <header>
      <h2>{props.title}</h2>
      <span class="sub">{props.sub}</span>
      <span class="r">{props.actions}</span>
    </header>
    {props.above}
    <ListBody {...props} />
    {props.below}
  </section>
);

/** Reports the outcome of a change, then reloads the list. */
export function report(change: Promise<void>, success: string, reload: () => void): void {
  change
    .then(
      () => toast({ kind: 'ok', text: success }),
      (error) => toast({ kind: 'error', text: 'The change failed', detail: messageOf(error) }),
    )
    .finally(reload);
}
