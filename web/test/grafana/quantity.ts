// Compares displayed texts as quantities, because Grafana writes "1.50 mins" where Belfry writes "90 s".
const SECONDS: Record<string, number> = {
  ns: 1e-9,
  µs: 1e-6,
  ms: 1e-3,
  s: 1,
  second: 1,
  min: 60,
  minute: 60,
  h: 3600,
  hour: 3600,
  d: 86_400,
  day: 86_400,
  week: 604_800,
  month: 2_629_800,
  year: 31_557_600,
};
const PREFIXES: Record<string, number> = {
  '': 1,
  µ: 1e-6,
  m: 1e-3,
  k: 1e3,
  K: 1e3,
  M: 1e6,
  Mil: 1e6,
  G: 1e9,
  Bil: 1e9,
  T: 1e12,
  Tri: 1e12,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
};

interface Quantity {
  value: number;
  /** Half of the last displayed digit. */
  error: number;
  dimension: string;
}
function parse(text: string): Quantity | null {
  const [, digits, fraction = '', exponent = '0', rest] =
    /^(-?\d+(?:\.(\d+))?)(?:e([+-]?\d+))?\s*(\D*)$/.exec(
      text.replaceAll('−', '-').replaceAll(',', ''),
    ) ?? [];
  if (rest === undefined) return null;
  // What a rate counts is not compared.
  const unit = rest
      .replace(/\s|ago$/g, '')
      .replace(/(ops|req|io|p|evt|rd|wr|c)\//, '/')
      .replace(/\/m$/, '/min'),
    seconds = SECONDS[unit] ?? SECONDS[unit.replace(/s$/, '')],
    [, prefix = '', dimension = ''] = /^(Mil|Bil|Tri|[KMGT]i(?=[Bb])|[µmkKMGT])?(.*)$/.exec(unit)!,
    scale = (seconds ?? PREFIXES[prefix]!) * 10 ** Number(exponent);
  return {
    value: Number(digits) * scale,
    error: 0.5001 * 10 ** -fraction.length * scale,
    dimension: seconds ? 's' : dimension,
  };
}

export function equivalent(grafana: string, belfry: string): boolean {
  if (grafana.trim() === belfry.trim() || (/^(NaN)?$/.test(grafana) && belfry === '–')) return true;
  if (belfry === { True: 'yes', Yes: 'yes', False: 'no', No: 'no', Infinity: '+∞' }[grafana])
    return true;
  if (
    grafana === `${belfry}.000` ||
    grafana.replace(/^-∞.*/, '−∞').replace(/^∞.*/, '+∞') === belfry
  )
    return true;
  const [a, b] = [parse(grafana), parse(belfry)];
  return (
    !!a && !!b && a.dimension === b.dimension && Math.abs(a.value - b.value) <= a.error + b.error
  );
}
