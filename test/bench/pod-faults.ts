/** The `pod-faults-100` row: random faults in and around the pods of the example shop. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'

const SHOP = 'docs/examples/shop'

/** Returns milliseconds of CPU time over all threads, which is the time on one core. */
export function measurePodFaults(seeds: number): number {
  const manifests = readdirSync(SHOP).map((name) => readFileSync(join(SHOP, name), 'utf8'))
  let firedCount = 0
  const shop = scenario('the shop under pod faults', { nodes: 3 }, ({ apply, run, always, faults }) => {
    apply(manifests.join('---\n'))
    const check = always(
      'at most one cart pod is ready',
      (c) => c.deployment('cart', { namespace: 'shop' }).readyReplicas <= 1,
    )
    run('2m')
    // Without an active condition, the run ends here instead of looking ahead.
    check.stop()
    firedCount += faults.list().filter(({ injected }) => injected > 0).length
  })
  const start = process.cpuUsage()
  const verdict = checkScenario(shop, { faults: ['pods'], seeds, every: '15s', until: '2m' })
  const { user, system } = process.cpuUsage(start)
  if (!verdict.ok) throw new Error(formatDiagnostics(verdict))
  if (verdict.coverage.runs !== seeds) throw new Error(`only ${verdict.coverage.runs} seeds ran`)
  if (firedCount < seeds) throw new Error(`only ${firedCount} faults fired in ${seeds} runs`)
  return (user + system) / 1_000
}
