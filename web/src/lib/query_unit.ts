// The unit of what a PromQL expression yields: each part's quantity is followed through operators and functions. What cannot
// be known for sure has no unit, because a wrong one misleads and a missing one does not. Pure.
import { metricsOf, tokenize, type Token } from './parse/promql.ts';
import { isTimestampName, type Unit } from './units.ts';

/**
 * A quantity: a base and how often "per second" applies to it. Seconds are a share with `per` -1, so that a rate of seconds
 * is a share and seconds divided by seconds are one, too. `null` stands for what is not known.
 */
interface Quantity {
  base: Base;
  per: number;
  /** A number that is written in the query. */
  constant?: number;
  /** The metrics it was read from: a quotient of metrics with the same stem is a share. */
  of?: string;
  /** It came from a division of numbers, so that times 100 it is per cent. */
  quotient?: boolean;
  /** It was multiplied by 100 before its division: `100 * errors / requests` is per cent. */
  hundredfold?: boolean;
}
type Base = 'number' | 'share' | 'time' | Unit;
type Known = Quantity | null;

const number = (per = 0): Quantity => ({ base: 'number', per });
const constant = (v: number): Quantity => ({ base: 'number', per: 0, constant: v });
const TIME: Quantity = { base: 'time', per: 0 };
const SECONDS: Quantity = { base: 'share', per: -1 };
const isBytes = (b: Base): boolean => b === 'bytes' || b === 'bytes_si';

const fromUnit = (u: Unit): Known => {
  switch (u) {
    case 'count':
    case 'none':
      return number();
    case 'per_s':
      return number(1);
    case 'ratio':
      return { base: 'share', per: 0 };
    case 'seconds':
      return SECONDS;
    case 'bytes_per_s':
      return { base: 'bytes_si', per: 1 };
    case 'bits_per_s':
      return { base: 'bits', per: 1 };
    default:
      return { base: u, per: 0 };
  }
};
function toUnit(q: Known): Unit {
  if (!q || q.hundredfold) return 'count';
  const { base, per } = q;
  if (base === 'time') return 'none';
  if (per === 0)
    return base === 'share' ? 'ratio' : base === 'number' ? (q.quotient ? 'none' : 'count') : base;
  if (per === -1 && (base === 'share' || base === 'number')) return 'seconds';
  if (per !== 1) return 'count';
  if (base === 'number') return 'per_s';
  if (isBytes(base)) return 'bytes_per_s';
  return base === 'bits' ? 'bits_per_s' : base === 'joules' ? 'watts' : 'count';
}

/** What a factor makes of a quantity. Factors that change the unit are told apart from those that only weigh. */
function times(q: Known, factor: number): Known {
  if (!q || q.hundredfold || !Number.isFinite(factor) || factor === 0) return null;
  const f = Math.abs(factor),
    is = (x: number): boolean => Math.abs(f / x - 1) < 1e-9,
    plain = { ...q, constant: undefined };
  if (is(1)) return plain;
  if (is(100) && q.per === 0 && (q.base === 'share' || q.quotient))
    return { base: 'percent', per: 0 };
  if (is(0.01) && q.base === 'percent') return { base: 'share', per: 0 };
  if (isBytes(q.base) && is(8)) return { ...plain, base: 'bits' };
  if (q.base === 'bits' && is(1 / 8)) return { ...plain, base: 'bytes_si' };
  if (q.per === -1 && q.base === 'share') {
    const scaled: readonly (readonly [number, Unit])[] = [
      [1e3, 'milliseconds'],
      [1e6, 'microseconds'],
      [1e9, 'nanoseconds'],
      [1 / 60, 'minutes'],
      [1 / 3600, 'hours'],
      [1 / 86_400, 'days'],
    ];
    const hit = scaled.find(([x]) => is(x));
    if (hit) return { base: hit[1], per: 0 };
  }
  if (q.per === 0) {
    const back: Partial<Record<Base, number>> = {
      milliseconds: 1e-3,
      microseconds: 1e-6,
      nanoseconds: 1e-9,
      minutes: 60,
      hours: 3600,
      days: 86_400,
    };
    if (back[q.base] !== undefined && is(back[q.base]!)) return SECONDS;
  }
  if (q.base === 'number' && q.per === 1 && is(60)) return { base: 'suffix:/min', per: 0 };
  if (is(100)) return { ...plain, hundredfold: true };
  if (q.base === 'number' && q.per === 0) return { ...number(), quotient: q.quotient };
  // Half of it, twice of it: the same quantity. Eights, tens and beyond are conversions into something else.
  return f > 0.1 && f < 8 ? plain : null;
}

function multiply(a: Known, b: Known): Known {
  if (a?.constant !== undefined && b?.constant !== undefined)
    return constant(a.constant * b.constant);
  if (a?.constant !== undefined) return times(b, a.constant);
  if (b?.constant !== undefined) return times(a, b.constant);
  if (!a || !b || a.base === 'time' || b.base === 'time') return null;
  if (a.hundredfold || b.hundredfold) return null;
  const per = a.per + b.per,
    free = (q: Quantity): boolean => q.base === 'number' || q.base === 'share';
  if (free(a)) return { base: a.base === 'share' && b.base === 'number' ? 'share' : b.base, per };
  return free(b) ? { base: a.base, per } : null;
}
/** The same for a part and its whole: `x_files_free` and `x_files`, `x_open_fds` and `x_max_fds`. */
const stem = (metric: string): string => metric.replace(/_(free|used|open|max|limit)/, '');
function divide(a: Known, b: Known): Known {
  if (a?.constant !== undefined && b?.constant !== undefined)
    return constant(a.constant / b.constant);
  if (b?.constant !== undefined) return times(a, 1 / b.constant);
  if (!a || !b || a.base === 'time' || b.base === 'time' || b.hundredfold) return null;
  if (a.hundredfold) {
    const share = times(divide({ ...a, hundredfold: undefined }, b), 100);
    return share?.base === 'percent' ? share : null;
  }
  const per = a.per - b.per,
    same = a.base === b.base || (isBytes(a.base) && isBytes(b.base));
  if (same && a.base !== 'number') return { base: 'share', per };
  if (b.base === 'number')
    return {
      base: a.base === 'number' && per === 0 && a.of && a.of === b.of ? 'share' : a.base,
      per,
      quotient: a.base === 'number' && per === 0,
    };
  return b.base === 'share' ? { base: a.base, per } : null;
}
function add(a: Known, b: Known, minus: boolean): Known {
  if (a?.constant !== undefined && b?.constant !== undefined)
    return constant(minus ? a.constant - b.constant : a.constant + b.constant);
  // What is taken from the present time, or the present time from it, is a time that passed or remains.
  if (minus && (a?.base === 'time' || b?.base === 'time'))
    return a?.constant !== undefined || b?.constant !== undefined ? TIME : SECONDS;
  if (a?.constant !== undefined) return b;
  if (b?.constant !== undefined) return a;
  return alike(a, b);
}
const alike = (a: Known, b: Known): Known =>
  a &&
  b &&
  a.per === b.per &&
  !a.hundredfold === !b.hundredfold &&
  (a.base === b.base || (isBytes(a.base) && isBytes(b.base)))
    ? { ...a, quotient: a.quotient || b.quotient }
    : null;

const COUNTS =
  /^(count|group|count_values|changes|resets|absent|absent_over_time|count_over_time|present_over_time|sgn|hour|minute|month|year|day_of_\w+|days_in_month|histogram_count|info)$/;
const UNKNOWN =
  /^(stdvar|stdvar_over_time|histogram_stdvar|exp|ln|log2|log10|sqrt|a?(sin|cos|tan)h?|deg|rad|pi)$/;
const SECOND_ARGUMENT =
  /^(topk|bottomk|quantile|limitk|limit_ratio|quantile_over_time|histogram_quantile)$/;

class Reader {
  private at = 0;
  constructor(
    private readonly tokens: readonly Token[],
    private readonly unitOf: (metric: string) => Unit,
  ) {}

  /** All of it; null where the text is not an expression this reader follows. */
  whole(): Known {
    const q = this.binary(0, false);
    return this.at === this.tokens.length ? q : null;
  }
  private peek(): string {
    return this.tokens[this.at]?.text.toLowerCase() ?? '';
  }
  private take(text: string): boolean {
    if (this.peek() !== text) return false;
    this.at++;
    return true;
  }
  /** Passes over a bracket with all that is in it. */
  private skip(): void {
    let depth = 0;
    do {
      const k = this.tokens[this.at++]?.kind;
      depth += k === 'open' ? 1 : k === 'close' ? -1 : 0;
    } while (depth > 0 && this.at < this.tokens.length);
  }

  private static readonly LEVELS: readonly RegExp[] = [
    /^or$/,
    /^(and|unless)$/,
    /^(==|!=|<=|>=|<|>)$/,
    /^[+-]$/,
    /^([*/%]|atan2)$/,
  ];
  private binary(level: number, buckets: boolean): Known {
    const ops = Reader.LEVELS[level];
    if (!ops) return this.unary(buckets);
    let left = this.binary(level + 1, buckets);
    while (ops.test(this.peek())) {
      const op = this.peek();
      this.at++;
      const bool = this.take('bool');
      while (/^(on|ignoring|group_left|group_right)$/.test(this.peek())) {
        this.at++;
        if (this.peek() === '(') this.skip();
      }
      const right = this.binary(level + 1, buckets);
      left = bool ? number() : combine(op, left, right);
    }
    return left;
  }
  private unary(buckets: boolean): Known {
    if (this.take('-') || this.take('+')) {
      const q = this.unary(buckets);
      return q?.constant === undefined ? q : constant(-q.constant);
    }
    const base = this.postfix(buckets);
    if (!this.take('^')) return base;
    const power = this.unary(buckets);
    return base?.constant !== undefined && power?.constant !== undefined
      ? constant(base.constant ** power.constant)
      : null;
  }
  /** A value with its window, offset and time. */
  private postfix(buckets: boolean): Known {
    const q = this.primary(buckets);
    for (;;) {
      if (this.peek() === '[') this.skip();
      else if (this.take('offset')) {
        this.take('-');
        this.at++;
      } else if (this.take('@')) {
        this.at++;
        if (this.peek() === '(') this.skip();
      } else if (this.peek() === 'smoothed' || this.peek() === 'anchored') this.at++;
      else return q;
    }
  }
  private primary(buckets: boolean): Known {
    const t = this.tokens[this.at];
    if (!t) return null;
    if (t.text === '(') {
      this.at++;
      const q = this.binary(0, buckets);
      this.take(')');
      return q;
    }
    if (t.kind === 'number') {
      this.at++;
      return constant(Number(t.text.replace(/^inf$/i, 'Infinity')));
    }
    if (t.kind === 'duration' || t.kind === 'string') {
      this.at++;
      return null;
    }
    if (t.kind === 'metric' || t.text === '{') {
      const from = t.at;
      if (t.kind === 'metric') this.at++;
      if (this.peek() === '{') this.skip();
      const last = this.tokens[this.at - 1]!,
        name = t.kind === 'metric' ? t.text : metricsOf(this.text(from, last.at + 1))[0];
      return name === undefined ? null : this.metric(name, buckets);
    }
    if (t.kind === 'function' || t.kind === 'keyword')
      return this.call(t.text.toLowerCase(), buckets);
    this.at = this.tokens.length + 1;
    return null;
  }
  private text(from: number, to: number): string {
    return this.tokens
      .filter((t) => t.at >= from && t.at < to)
      .map((t) => t.text)
      .join('');
  }
  private metric(name: string, buckets: boolean): Known {
    if (isTimestampName(name)) return TIME;
    const plain = !buckets && /_(bucket|count)$/.test(name),
      q = plain ? number() : fromUnit(this.unitOf(buckets ? name.replace(/_bucket$/, '') : name));
    return q && { ...q, of: stem(name) };
  }
  private call(name: string, buckets: boolean): Known {
    this.at++;
    const grouping = (): void => {
      if (/^(by|without)$/.test(this.peek())) {
        this.at++;
        if (this.peek() === '(') this.skip();
      }
    };
    grouping();
    const args: Known[] = [];
    const inside = buckets || /^histogram_(quantiles?|avg|sum|stddev)$/.test(name);
    if (this.take('('))
      while (this.at < this.tokens.length && !this.take(')')) {
        args.push(this.binary(0, inside));
        if (this.peek() !== ')' && !this.take(',')) {
          this.at = this.tokens.length + 1;
          return null;
        }
      }
    grouping();
    if (name === 'time' || name === 'timestamp' || /^ts_of_/.test(name)) return TIME;
    if (name === 'histogram_fraction') return { base: 'share', per: 0 };
    if (name === 'histogram_quantiles') return args[0] ?? null;
    if (COUNTS.test(name)) return number();
    if (UNKNOWN.test(name)) return null;
    const first = (SECOND_ARGUMENT.test(name) ? args[1] : args[0]) ?? null;
    if (/^(rate|irate|deriv)$/.test(name))
      // Inside a quantile the counts of buckets are weights; the value is that of their bounds.
      return inside || !first
        ? first
        : first.base === 'time'
          ? null
          : { ...first, per: first.per + 1 };
    return first;
  }
}

function combine(op: string, a: Known, b: Known): Known {
  switch (op) {
    case '*':
      return multiply(a, b);
    case '/':
      return divide(a, b);
    case '+':
    case '-':
      return add(a, b, op === '-');
    case 'or':
      // `x or vector(0)` is x with a zero where there is none.
      return a?.constant !== undefined ? b : b?.constant !== undefined ? a : alike(a, b);
    case 'atan2':
      return null;
    default:
      // Comparisons, `and`, `unless` and `%` let the left side through; `0.5 < x` the side that is no number.
      return a?.constant !== undefined ? b : a;
  }
}

/** The unit of the value a PromQL expression yields; `count` when it has none or none that is certain. */
export function unitFromQuery(query: string, unitOf: (metric: string) => Unit): Unit {
  const tokens = tokenize(query).filter((t) => t.kind !== 'space' && t.kind !== 'comment');
  if (!tokens.length) return 'count';
  const q = new Reader(tokens, unitOf).whole();
  return q?.constant !== undefined ? 'count' : toUnit(q);
}
