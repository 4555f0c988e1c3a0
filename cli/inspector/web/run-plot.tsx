/** Plots each workload's ready replicas and each Service's failed requests on a common time axis. */
import type { TimeSeries } from '#testing/check/types'

const [WIDTH, LEFT, RIGHT, ROW_HEIGHT, PLOT_HEIGHT] = [660, 34, 644, 104, 56]
const TICK_SECONDS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_800]
const METRICS = { readyReplicas: 'ready replicas', failedRequests: 'failed requests, cumulative' }

const varies = ({ points }: TimeSeries): boolean => points.some(([, value]) => value !== points[0]?.[1])

export function RunPlot({
  series,
  onSeek,
}: {
  series: readonly TimeSeries[]
  onSeek: ((atMs: number) => void) | undefined
}) {
  const times = series.flatMap(({ points }) => points.map(([atMs]) => atMs))
  if (times.length === 0) return <p>No workload was running.</p>
  const startMs = Math.min(...times)
  const spanMs = Math.max(1_000, Math.max(...times) - startMs)
  const toX = (atMs: number) => LEFT + ((atMs - startMs) / spanMs) * (RIGHT - LEFT)
  const tickMs = 1_000 * (TICK_SECONDS.find((seconds) => seconds * 10_000 >= spanMs) ?? 3_600)
  const ticks = Array.from({ length: 11 }, (_, i) => (Math.ceil(startMs / tickMs) + i) * tickMs).filter(
    (atMs) => atMs <= startMs + spanMs,
  )
  // What changed comes first.
  const rows = series.toSorted((a, b) => Number(varies(b)) - Number(varies(a)))
  return (
    <svg
      class="plot"
      role="img"
      aria-label="Ready replicas and failed requests over time"
      viewBox={`0 0 ${WIDTH} ${rows.length * ROW_HEIGHT}`}
      style={{ cursor: onSeek && 'pointer' }}
      onClick={({ clientX, currentTarget }) => {
        const { left, width } = currentTarget.getBoundingClientRect()
        onSeek?.(startMs + ((((clientX - left) / width) * WIDTH - LEFT) / (RIGHT - LEFT)) * spanMs)
      }}
    >
      {rows.map(({ object, metric, points }, row) => {
        const peak = Math.max(1, ...points.map(([, value]) => value))
        const toY = (value: number) => (-value / peak) * PLOT_HEIGHT
        const segments = points.map(([atMs, value]) =>
          metric === 'readyReplicas' ? `H${toX(atMs)}V${toY(value)}` : `L${toX(atMs)} ${toY(value)}`,
        )
        const line = `M${LEFT} ${toY(points[0]?.[1] ?? 0)}${segments.join('')}H${RIGHT}`
        return (
          <g
            data-status={metric === 'readyReplicas' ? undefined : points.length > 0 ? 'error' : 'passed'}
            transform={`translate(0 ${(row + 1) * ROW_HEIGHT - 18})`}
          >
            <text x={LEFT} y={-PLOT_HEIGHT - 9}>
              <tspan>{object}</tspan> {METRICS[metric]}
            </text>
            {[0, peak].map((value) => (
              <text x={LEFT - 6} y={toY(value) + 4} text-anchor="end">
                {value}
              </text>
            ))}
            <path
              class="grid"
              d={`M${LEFT} 0H${RIGHT}${ticks.map((atMs) => `M${toX(atMs)} 3V${-PLOT_HEIGHT}`).join('')}`}
            />
            {ticks.map((atMs) => (
              <text x={toX(atMs)} y={14} text-anchor="middle">
                {atMs / 1_000}s
              </text>
            ))}
            <path d={`${line}V0H${LEFT}Z`} fill="currentColor" opacity={0.12} />
            <path d={line} fill="none" stroke="currentColor" stroke-width={1.5} />
          </g>
        )
      })}
    </svg>
  )
}
