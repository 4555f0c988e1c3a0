/** Tests, through the installed executable, what depends on its launcher, its threads or its working directory. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { postToControlApi } from '#cli/serve/control-client'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import { installPackage } from '#test/support/installed-package'
import { createSymbolicLink, expectFileMode, skipOnWindows } from '#test/support/prerequisites'
import { sampleRows } from '#test/support/soak'
import { createClient } from '../serve/client.ts'

const { project, executable } = await installPackage()
const env = { ...process.env, NODE_OPTIONS: '' }
const POD = 'apiVersion: v1\nkind: Pod\nmetadata: { name: web }\nspec: { containers: [{ name: web, image: nginx }] }'

beforeEach(() => skipOnWindows('POSIX signals and executable scripts'))

function createFolder(files: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(project, 'case-'))
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return folder
}

const orrery = (cwd: string, ...args: string[]) => spawnSync(executable, args, { cwd, env, encoding: 'utf8' })

async function serve(cwd: string, ...flags: string[]) {
  const args = ['serve', '--port=0', '--nodes=1', '--no-system-pods', '--kubeconfig=kubeconfig', ...flags]
  const child = spawn(executable, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const closed = once(child, 'close')
  await Promise.race([once(child.stdout, 'data'), closed])
  expect(child.exitCode).toBe(null)
  const { server: url, authority: ca, client } = readKubeconfig(join(cwd, 'kubeconfig'))
  return { child, closed, client: createClient({ url, tls: { ca, cert: client.certificate, key: client.key } }) }
}

test('serve --record saves the run on each signal, replaces its own file, and can be replayed', async () => {
  const folder = createFolder({ 'run.json': '' })
  const file = join(folder, 'run.json')
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    chmodSync(file, 0o644)
    const { child, closed, client } = await serve(folder, '--speed=paused', '--record=run.json')
    const event = {
      metadata: { name: 'done' },
      eventTime: '2026-01-01T00:00:00.000000Z',
      reportingController: 'example.test/worker',
      reportingInstance: 'worker-1',
      action: 'Reconcile',
      reason: 'Done',
      type: 'Normal',
      note: `before ${signal}`,
      regarding: { kind: 'ConfigMap', namespace: 'default', name: 'settings' },
    }
    expect((await client.send('POST', '/apis/events.k8s.io/v1/namespaces/default/events', event)).code).toBe(201)
    await client.send('POST', '/api/v1/namespaces/default/events', { metadata: { name: 'about-nothing' } })
    child.kill(signal)
    expect(await closed).toEqual([0, null])
    expect(readFileSync(file, 'utf8').includes(event.note)).toBe(true)
    expectFileMode(file, 0o600)
  }
  const { stdout, stderr } = orrery(folder, 'replay', 'run.json')
  expect(stderr).toBe('')
  expect(stdout).toContain('ConfigMap default/settings: Done: before SIGTERM')
})

test.each(sampleRows(['--control-planes=3', '--control-planes=1'], 1))(
  'serve --speed paused %s delivers each acknowledged write to a watch, without a further request',
  async (flag) => {
    const { client } = await serve(createFolder(), '--speed=paused', flag)
    const events = await client.watch()
    for (let i = 0; i < 20; i++) {
      await client.create(`c${i}`)
      await expect.poll(() => events, { timeout: 120_000, interval: 5 }).toContain(`ADDED c${i}`)
    }
  },
)

test('serve calls an extender from a discovered config file only if a flag allows its host', async () => {
  const requests: unknown[] = []
  const extender = createServer((request, response) => response.writeHead(404).end(void requests.push(request.url)))
  await once(extender.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void extender.close())
  const schedulerConfiguration = {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    extenders: [{ urlPrefix: `http://0.0.0.0:${(extender.address() as AddressInfo).port}`, filterVerb: 'filter' }],
  }
  const folder = createFolder({ 'orrery.config.yaml': JSON.stringify({ schedulerConfiguration }), 'pod.yaml': POD })
  const { client } = await serve(folder, '--nodes=2', '--apply=pod.yaml')
  const readPod = async () => JSON.stringify(await client.send('GET', '/api/v1/namespaces/default/pods/web'))
  await expect.poll(readPod, { timeout: 120_000 }).toContain('pass --allow-webhook-host 0.0.0.0')
  expect(requests).toEqual([])
  await serve(folder, '--nodes=2', '--apply=pod.yaml', '--allow-webhook-host=0.0.0.0')
  await expect.poll(() => requests, { timeout: 120_000 }).toContain('/filter')
})

test('logs prints no Secret value of the served cluster', async () => {
  const command = `command: [sh, -c, 'echo "got $KEY"; sleep 999']`
  const pod = POD.replace('nginx', `busybox, envFrom: [{ secretRef: { name: db } }], ${command}`)
  const secret = 'apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData: { KEY: canary-value }'
  const folder = createFolder({ 'app.yaml': `${secret}\n---\n${pod}` })
  await serve(folder, '--speed=paused', '--logging', '--apply=app.yaml')
  await postToControlApi(join(folder, 'kubeconfig'), '/orrery/time', { advance: '30s' })
  expect(orrery(folder, 'control', 'logs', '--kubeconfig=kubeconfig').stdout).toContain('got <redacted>')
})

test('run --from starts from a dump of a healthy cluster, and ignores a config file that is a link to elsewhere', () => {
  const status = {
    allocatable: { cpu: '4', memory: '8Gi', pods: '110' },
    conditions: [{ type: 'Ready', status: 'True' }],
  }
  const dump = JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, status })
  const folder = createFolder({ 'dump.yaml': dump, 'pod.yaml': POD })
  createSymbolicLink('/dev/zero', join(folder, 'orrery.config.yaml'))
  const result = orrery(folder, 'run', '--from=dump.yaml', 'pod.yaml')
  expect(result.stderr).toMatch(/^Skipping orrery.config.yaml: a link that leaves.*\n$/)
  expect(result.stdout).toMatch(/web +1\/1 +Running/)
  expect(result.status).toBe(0)
})

test('vitest prints no Secret value for a failed scenario, matcher or plain assertion', () => {
  const source = `import { createCluster } from 'kube-orrery'
import { scenarioTest } from 'kube-orrery/vitest'
import { expect, test } from 'vitest'
const password = 'canary-' + 'value'
const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password } }
scenarioTest('scenario', { apiOnly: true }, ({ apply }) => {
  apply(secret)
  expect('login with ' + password).toBe('login with canary')
})
test('matcher', () => {
  const cluster = createCluster({ apiOnly: true })
  cluster.apply(secret)
  expect(cluster).toHaveEvent('about ' + password)
})
test('plain assertion', { retry: 1 }, () => {
  createCluster({ apiOnly: true }).apply(secret)
  expect({ key: password }).toMatchObject({ key: 1 })
})`
  const cwd = createFolder({ 'leak.test.ts': source })
  const { stdout, stderr } = spawnSync(join(project, 'node_modules/.bin/vitest'), ['run'], {
    cwd,
    env,
    encoding: 'utf8',
  })
  const output = stripVTControlCharacters(stdout + stderr)
  expect(output).toMatch(/login with <redacted>.*about <redacted>.*key: '<redacted>'/s)
  expect(output).not.toContain('canary-value')
})

test('a Secret that a scenario creates on a worker thread is redacted', () => {
  const scenario = `import { scenario } from 'kube-orrery'
import assert from 'node:assert'
export default scenario('leak', { nodes: 1 }, ({ apply }) => {
  const password = 'canary-' + 'value'
  apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password } })
  assert.fail('login with ' + password)
})`
  const { stdout, stderr } = orrery(
    createFolder({ 'leak.ts': scenario }),
    'test',
    'leak.ts',
    '--seeds=2',
    '--workers=1',
  )
  expect(stdout + stderr).toContain('login with <redacted>')
  expect(stdout + stderr).not.toContain('canary-value')
})
