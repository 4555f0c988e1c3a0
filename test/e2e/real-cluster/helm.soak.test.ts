/** Confirms the expected results of the aimed Helm sequences with the real Helm on a real kube-apiserver. */
import { spawnSync } from 'node:child_process'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { useHelm } from '#test/support/helm'
import { AIMED_SEQUENCES, summarize } from '#test/support/helm-sequences'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { explainMissing } from '#test/support/real-kubernetes'
import { RELEASE, startControlPlane } from './control-plane.ts'

test.for([3, 4] as const)('Helm %i gives the expected results', { timeout: 600_000 }, async (major, context) => {
  useHelm(context, major)
  const missing = explainMissing(RELEASE, ['kube-apiserver', 'kube-controller-manager'])
  skipUnlessInstalled(context, `etcd or kube-apiserver ${RELEASE}`, missing === undefined)
  const { kubeconfig, admin, stop } = await startControlPlane()
  context.onTestFinished(stop)
  const env = { PATH: process.env['PATH'], HOME: dirname(kubeconfig), KUBECONFIG: kubeconfig }
  for (const { name, namespace, commands, expected } of AIMED_SEQUENCES) {
    for (const args of commands) spawnSync('helm', args, { env })
    const { items } = JSON.parse(admin(`get configmaps,deployments -n ${namespace} -o json`))
    expect.soft(summarize(items), name).toBe(expected)
  }
})
