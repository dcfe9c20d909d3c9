// Grafana's variables in ours. Pure.
import { readVariable } from '../dash/model.ts';
import { ALL, AUTO, compileRegex, parseAsk, type Variable } from '../dash/vars.ts';
import { sourceOf } from './panels.ts';
import { Notes, isObject, list, num, obj, objects, str, type Json } from './report.ts';

const SORTS: Record<number, Variable['sort']> = {
  0: 'none',
  1: 'name',
  2: 'name-down',
  3: 'number',
  4: 'number-down',
  5: 'name',
  6: 'name-down',
  7: 'number',
  8: 'number-down',
};

function current(v: Json): string[] {
  const c = obj(v['current']),
    value = c['value'];
  return (Array.isArray(value) ? value : value === undefined ? [] : [value])
    .map((x) => String(x))
    .filter((x) => x !== '')
    .map((x) => (x === '$__all' || (x === 'All' && v['includeAll'] === true) ? ALL : x));
}

function queryText(v: Json, n: Notes): string {
  const q = v['query'];
  const asked = typeof q === 'string' ? q : isObject(q) ? str(q['query']) || str(q['expr']) : '';
  if (asked) return asked.replace(/^\s*query_result\(\s*\)/, '');
  // Builder queries keep label and metric apart, too.
  if (isObject(q) && str(q['label']))
    return str(q['metric'])
      ? `label_values(${str(q['metric'])}, ${str(q['label'])})`
      : `label_values(${str(q['label'])})`;
  const told = str(v['definition']);
  if (told) n.say('the query was taken from the variable definition');
  return told;
}

/** A variable of Loki asks for the values of a label; in the file it is an object, or a text like those for Prometheus. */
function lokiText(v: Json): string {
  const q = v['query'];
  if (!isObject(q)) return str(q).replace(/^\s*(label_values|label_names)\b/, 'log_$1');
  if (q['type'] === 0) return 'log_label_names()';
  const label = str(q['label']),
    selector = str(q['stream']).trim();
  return label && `log_label_values(${selector && selector + ', '}${label})`;
}

/** Null when nothing of it can be used; the notes say why. */
export function variable(v: Json, n: Notes, inputs: ReadonlyMap<string, string>): Variable | null {
  const type = str(v['type']) || 'query',
    name = str(v['name']);
  if (!/^\w+$/.test(name)) {
    n.leave('the name may contain only letters, digits and _');
    return null;
  }
  const made = (more: Partial<Variable>): Variable =>
    readVariable({
      name,
      label: str(v['label']) === name ? '' : str(v['label']),
      hidden: num(v['hide']) === 2,
      value: current(v),
      ...more,
    });
  if (str(v['skipUrlSync']) || v['skipUrlSync'] === true)
    n.say('skipUrlSync is ignored; the variable is stored in the URL');
  switch (type) {
    case 'query': {
      // A source that is itself a variable does not tell its type; only Loki's queries have a member `stream`.
      const kind = 'stream' in obj(v['query']) ? 'loki' : sourceOf(v['datasource'], inputs);
      if (kind && !['prometheus', 'loki'].includes(kind) && !kind.startsWith('$')) {
        n.leave(`it uses an unsupported data source of type ${kind}`);
        return null;
      }
      const query = (kind === 'loki' ? lokiText(v) : queryText(v, n)).trim();
      if (!query) {
        n.leave('it has no query');
        return null;
      }
      if (!parseAsk(query.replace(/\$\{[^}]*\}|\$\w+|\[\[\w+\]\]/g, 'x'))) {
        n.leave(`the query “${query.slice(0, 80)}” is not supported`);
        return null;
      }
      const regex = compileRegex(str(v['regex']));
      if (regex instanceof Error)
        n.change(`the regular expression is invalid and was skipped: ${regex.message}`);
      if (num(v['refresh']) === 0) n.say('its values are refreshed on every dashboard load');
      return made({
        type: 'query',
        query,
        regex: regex instanceof Error ? '' : str(v['regex']),
        sort: SORTS[num(v['sort']) ?? 0] ?? 'none',
        multi: v['multi'] === true,
        all: v['includeAll'] === true,
        allValue: str(v['allValue']),
      });
    }
    case 'custom': {
      let query = str(v['query']);
      if (!query)
        query = objects(v['options'])
          .map((o) => str(o['value']))
          .filter((x) => x && x !== '$__all')
          .join(',');
      if (!query) {
        n.leave('it has no values');
        return null;
      }
      return made({
        type: 'custom',
        query,
        multi: v['multi'] === true,
        all: v['includeAll'] === true,
        allValue: str(v['allValue']),
      });
    }
    case 'interval': {
      const steps = str(v['query'])
          .split(',')
          .map((s) => s.trim())
          .filter((s) => s && s !== 'auto'),
        auto = v['auto'] === true ? Math.max(1, Math.round(num(v['auto_count']) ?? 30)) : 0,
        first = current(v).map((c) => (c.startsWith('$__auto') ? AUTO : c));
      if (!steps.length && !auto) {
        n.leave('it has no intervals');
        return null;
      }
      return made({
        type: 'interval',
        query: steps.join(','),
        value: auto ? first : first.filter((c) => c !== AUTO),
        auto,
        autoLeast: auto ? str(v['auto_min']) : '',
      });
    }
    case 'textbox':
      return made({ type: 'textbox', query: str(v['query']) });
    case 'constant':
      return made({
        type: 'constant',
        query: str(v['query']) || (current(v)[0] ?? ''),
        hidden: true,
      });
    case 'datasource':
      n.leave('data source variables are not needed: Belfry is the only data source');
      return null;
    case 'adhoc':
      n.leave('ad hoc filters are not converted; use a filter such as job=node in the search bar');
      return null;
    default:
      n.leave(`variable type ${type.slice(0, 40)} is not supported`);
      return null;
  }
}
export const variablesOf = (dashboard: Json): Json[] =>
  objects(obj(dashboard['templating'])['list']);
export const hasMany = (v: unknown): boolean => list(v).length > 0;
