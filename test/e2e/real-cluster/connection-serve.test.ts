/** `orrery serve` passes for a real cluster, with every guard in force. */
import { execFileSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { findOnPath } from '#test/support/find-on-path'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'
import { createDriver } from './connection-driver.ts'

const folder = createTempDirectory()
const EVENTUALLY = { timeout: 90_000, interval: 1_000 }

test('the connection works against orrery serve', async (context) => {
  skipOnWindows('Unix sockets')
  skipUnlessInstalled(context, 'kubectl', findOnPath('kubectl') !== undefined)
  const flag = `--kubeconfig=${join(folder, 'kubeconfig')}`
  vi.stubEnv('KUBECONFIG', join(folder, 'kubeconfig'))
  const server = spawn(process.execPath, ['cli/orrery.js', 'serve', '--port=0', '--nodes=1', '--speed=5x', flag], {
    stdio: 'ignore',
  })
  onTestFinished(() => void server.kill())
  const admin = (line: string) =>
    execFileSync('kubectl', [flag, `--cache-dir=${folder}`, ...line.split(' ')], { encoding: 'utf8', stdio: 'pipe' })
  await vi.waitFor(() => admin('label namespace kube-system kube-orrery/disposable=true'), EVENTUALLY)

  const { connection, find, run, events, namespace, reports } = createDriver('orrery')
  onTestFinished(() => connection.close())
  connection.watch(find('pods'))
  expect(run('create deployment web --image=nginx:1.27').stderr).toBe('')
  expect(run('rollout status deployment/web').stderr).toBe('')
  expect(events.findLast(({ type }) => type === 'write')).toMatchObject({
    object: { kind: 'Pod', metadata: { namespace: 'default' }, status: { phase: 'Running' } },
  })
  expect(run(`exec deployment/web -- sh -c 'exit 3'`)).toMatchObject({ exitCode: 3, reason: 'NonZeroExitCode' })
  const patchPods = (spec: string) => () => run(`patch deployment web -p '{"spec":{"template":{"spec":${spec}}}}'`)
  expect(patchPods('{"priorityClassName":"system-node-critical"}')).toThrow('can preempt')
  expect(patchPods('{"hostPID":true}')).toThrow('PodSecurity')
  expect(() => run('create role wide --verb=patch --resource=namespaces')).toThrow('grants rights')
  expect(() => run('delete namespace kube-node-lease')).toThrow('is refused')
  expect(() => run('delete rolebinding kube-orrery')).toThrow('is refused')
  connection.confirmLeaders()
  connection.close()
  expect(reports.join()).not.toContain('could not')
  // The simulated garbage collector ignores admission policies. Ours match nothing once the namespace is gone.
  const kinds = 'namespace,clusterrole,clusterrolebinding'
  await expect.poll(() => admin(`get ${kinds} ${namespace} --ignore-not-found`), EVENTUALLY).toBe('')
})
