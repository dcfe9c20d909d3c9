import { useState } from 'preact/hooks';
import { messageOf } from '../api/http.ts';
import {
  getMetadata,
  getOwnedIds,
  getYaml,
  releaseResource,
  type ResourceRef,
} from '../api/resource_source.ts';
import { useAsk } from '../state/live.ts';
import { copy, toast } from '../state/toast.ts';
import { param } from '../state/url.ts';
import { Ico } from './icon.tsx';

interface Props extends ResourceRef {
  /** Any value that changes when the resource is saved. */
  version?: unknown;
}

const report =
  (text: string) =>
  (e: unknown): void =>
    toast({ kind: 'error', text, detail: messageOf(e) });

export const copyAsYaml = (resource: ResourceRef): Promise<void> =>
  getYaml(resource).then(
    (text) => copy(text, 'YAML'),
    report('The resource could not be exported'),
  );

/** For lists, which show `FileOwner` only in these rows. */
export const useOwnedIds = (kind: string): string[] =>
  useAsk((s) => getOwnedIds(kind, s), [kind, param('tenant')]).value.data ?? [];

/** Names the file that a resource was applied from; nothing if there is none. */
export function FileOwner({ kind, name, version }: Props) {
  const [turn, setTurn] = useState(0),
    metadata = useAsk(
      (s) => getMetadata({ kind, name }, s),
      [kind, name, version, turn, param('tenant')],
      `${kind}/${name}`,
    ).value.data;
  if (!metadata?.owner) return null;
  const { file, set, edited } = metadata.owner;
  return (
    <>
      <span
        class={edited ? 'chip on file-owner' : 'chip line file-owner'}
        title={`Applied as part of the set “${set}”. An edit here is kept, but conflicts with the next change to the file.`}
      >
        Managed by {file || set}
        {edited && `, edited by ${metadata.updated_by || 'a user'}`}
      </span>
      {metadata.writable && (
        <button
          type="button"
          class="ctl sm ghost"
          title="Keeps this resource when you remove it from the file"
          onClick={() =>
            releaseResource({ kind, name }).then(
              () => setTurn(turn + 1),
              report('The resource could not be released'),
            )
          }
        >
          Release
        </button>
      )}
    </>
  );
}

/** For the detail view or edit form of a saved resource. It makes one request, so it does not belong in list rows. */
export const ResourceSource = (props: Props) => (
  <div class="resource-source">
    <FileOwner {...props} />
    <button type="button" class="ctl sm ghost" onClick={() => copyAsYaml(props)}>
      <Ico n="copy" s />
      Copy as YAML
    </button>
  </div>
);
