/** Resolves fields that hold either an integer or a percentage (k8s.io/apimachinery/pkg/util/intstr). */

/** Returns a number unchanged and scales a percentage against `total`. Returns undefined for any other string. */
export function getScaledValueFromIntOrPercent(
  value: number | string,
  total: number,
  roundUp: boolean,
): number | undefined {
  if (typeof value === 'number') return value
  const parts = /^([+-]?\d+)%$/.exec(value)
  if (parts === null) return undefined
  const share = (Number(parts[1]) * total) / 100
  return roundUp ? Math.ceil(share) : Math.floor(share)
}
