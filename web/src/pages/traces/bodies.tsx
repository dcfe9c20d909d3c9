// Bodies of requests and responses that services keep beside a span. Anybody may have sent them: they are text, never markup.
import { get, qs } from '../../api/http.ts';
import type { Responses } from '../../api/types.ts';
import { indentJson } from '../../lib/indent_json.ts';
import { fmt } from '../../lib/units.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { useAsk } from '../../state/live.ts';

const PATH = '/api/v1/belfry/blobs';

export function Bodies({ trace, span }: { trace: string; span: string }) {
  const l = useAsk(
      (s) => get<Responses['GET blobs']>(PATH + qs({ trace, span }), s),
      [trace, span],
    ),
    // the answer before stays until the next one is here
    list = (l.value.data?.blobs ?? []).filter((b) => b.span === span);
  if (!list.length) return null;
  return (
    <>
      <h3>
        Bodies <span class="n">{list.length}</span>
      </h3>
      {list.map((b) => (
        <div key={b.key} class="pbox" data-body={b.type}>
          <p class="small">
            <a
              class="link"
              href={`${PATH}/${encodeURIComponent(b.key)}`}
              target="_blank"
              rel="noreferrer"
              title={b.key}
            >
              {b.type || 'Body'}
            </a>{' '}
            <span class="faint">
              {b.content_type || 'no content type'}, {fmt(b.bytes, 'bytes')}
            </span>
          </p>
          {b.preview && <Copyable text={indentJson(b.preview)} what="Body" />}
        </div>
      ))}
    </>
  );
}
