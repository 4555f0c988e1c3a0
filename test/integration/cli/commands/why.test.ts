import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { whyCommand } from '#cli/commands/why'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
function writeFixture(name: string, text: string): string {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}
const manifest = writeFixture(
  'pods.yaml',
  `
apiVersion: v1
kind: Pod
metadata: { name: web }
spec: { containers: [{ name: c, image: nginx }] }
---
apiVersion: v1
kind: Pod
metadata: { name: gated }
spec: { schedulingGates: [{ name: g }], containers: [{ name: c, image: nginx }] }
`,
)
const runWhy = (...args: string[]) => runCliCommand(whyCommand(), ...args, manifest, '--nodes', '1', '--for', '5s')

test('prints the explanation, as text or as JSON', async () => {
  expect((await runWhy('pod/gated')).out).toMatch(
    /^Why does Pod default\/gated have the status SchedulingGated\?\n +[\d.]+s  kubectl apply/,
  )
  expect(JSON.parse((await runWhy('pod/gated', '--json')).out).lines.at(-1).text).toContain('scheduling gate g')
})
test('explains a scenario', async () => {
  const { out } = await runCliCommand(whyCommand(), 'deployment/web', 'docs/examples/scenarios/rollback.ts')
  expect(out).toMatch(/^Why did Deployment default\/web change.*\n.*kubectl rollout undo[^]*deleted Pod/)
})
test('prints the scheduling attempts of a pod', async () => {
  const { out } = await runWhy('pod/web', '--messages')
  expect(out).toMatch(/^ +#\d+ +\d+\.\d+s /)
  expect(out).toMatch(/scheduling attempt at \d+\.\d+s:\ndefault\/web was scheduled on node-1\n/)
})
test('explains a pod without scheduling attempts from the current state', async () => {
  expect((await runWhy('pod/gated', '--messages')).out).toContain(
    'default/gated is not queued: waiting for scheduling gates: [g]',
  )
})
test('--messages --json prints the chain and attempts for a pod, and only the chain for other targets', async () => {
  const { chain, attempts } = JSON.parse((await runWhy('pod/web', '--messages', '--json')).out)
  expect([chain.length > 0, attempts.length, attempts[0].explanation.pod]).toEqual([true, 1, 'default/web'])
  expect(Array.isArray(JSON.parse((await runWhy('node/node-1', '--messages', '--json')).out))).toBe(true)
})
test('reports an invalid scheduler configuration with the field path', async () => {
  const config = writeFixture(
    'config.yaml',
    'kind: KubeSchedulerConfiguration\napiVersion: kubescheduler.config.k8s.io/v1\nprofile: []',
  )
  const { code, err } = await runWhy('pod/web', '--scheduler-config', config)
  expect([code, err]).toEqual([2, 'schedulerConfiguration: profile: unknown field "profile"\n'])
})
