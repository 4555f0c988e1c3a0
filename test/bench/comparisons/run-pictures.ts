/** Draws runs of the example shop. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { measureCpu, runOrrery, type Sample } from '../usage.ts'

const SHOP = 'docs/examples/shop'

/** Times an installation, a restart of every Deployment, and four pictures of that run. */
export async function measureFourPictures(): Promise<number> {
  const { createCluster } = await import('kube-orrery')
  const { drawArchitecture, drawLifecycle, drawSequence, drawTimeline } = await import('kube-orrery/diagrams')
  return measureCpu(async () => {
    const cluster = createCluster({ nodes: 3, manifests: SHOP })
    cluster.waitForReady()
    cluster.kubectl('rollout restart deployment -n shop')
    cluster.waitForReady()
    const pictures = [
      drawTimeline(cluster),
      drawSequence(cluster),
      await drawArchitecture(cluster),
      await drawLifecycle(cluster, 'pods'),
    ]
    for (const picture of pictures) assert.ok(picture.includes('<svg'))
  })
}

const OUTAGE_SCENARIO = `
import { scenario } from 'kube-orrery'

const options = { nodes: 3, controlPlanes: 3, manifests: ${JSON.stringify(resolve(SHOP))} }

export default scenario('a restart without one control plane', options, ({ faults, kubectl, run, waitForReady }) => {
  waitForReady()
  faults.powerOff('cp-1')
  run('1m')
  kubectl('rollout restart deployment -n shop')
  waitForReady()
})
`

/** Times the whole process. Most steps are Raft's, and are not in the picture. The file finds the package around it. */
export function measureThreeControlPlanes(): Sample {
  const folder = mkdtempSync('draw-')
  const file = join(folder, 'outage.ts')
  try {
    writeFileSync(file, OUTAGE_SCENARIO)
    const { cpuMs, peakMb, stdout } = runOrrery(['draw', file, '--timeline', '--format=svg'])
    assert.ok(stdout.includes('cp-1'))
    return [cpuMs, peakMb]
  } finally {
    rmSync(folder, { recursive: true })
  }
}
