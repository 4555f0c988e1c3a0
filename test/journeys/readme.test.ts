/**
 * Runs the README's diagrams and scenarios on the starter's manifests. The README's model is slow, so the fast tests run
 * the starter's model instead, and e2e/cli/guides.test.ts runs the README's.
 */
import { appendFileSync, cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { type CliResult, createTempDirectory, runCliCommand } from '#test/support/cli'
import { loadCommand } from '#test/support/commands'
import { extractExamples, parseCodeBlocks } from '#test/support/guides'

const root = process.cwd()
const readme = readFileSync('README.md', 'utf8')
const project = createTempDirectory()
extractExamples('README.md', project)

beforeEach(() => {
  cpSync('docs/examples/starter/k8s', join(project, 'k8s'), { recursive: true })
  process.chdir(project)
  return () => process.chdir(root)
})

async function orrery(line: string): Promise<CliResult> {
  const { command, args } = await loadCommand(line.split(' '))
  return runCliCommand(command, ...args)
}

test.each([
  ['draw kubelet', 'kubelet.svg', 'Mount volumes'],
  ['draw k8s/', 'application.svg', 'Deployment, 3 pods'],
  ['draw --lifecycle pods k8s/', 'pods.svg', 'ContainerCreating'],
  ['draw --sequence k8s/', 'sequence.svg', 'scheduler'],
])('orrery %s draws a diagram', async (command, file, label) => {
  const line = `${command} --out ${file}`
  expect(readme).toContain(`npx orrery ${line}`)
  const { code, err } = await orrery(line)
  expect(code, err).toBe(0)
  expect(readFileSync(file, 'utf8')).toContain(label)
})

// docs/examples/components/components.test.ts runs this model.
test("the lines of a component's model are in the file that the reader copies", () => {
  const removeIndentation = (code: string) => code.replaceAll(/^ +/gm, '')
  const quoted = /^```ts fragment\n(.+?)^```/ms.exec(readme)?.[1] ?? expect.unreachable()
  expect(removeIndentation(readFileSync('node-lifecycle.ts', 'utf8'))).toContain(removeIndentation(quoted))
})

test('the scenario passes while the processes of Kubernetes crash', async () => {
  const line = 'test k8s/ rollout.ts --faults crash --every 10s'
  expect(readme).toContain(`npx orrery ${line}`)
  const { code, out, err } = await orrery(`${line} --seeds 1`)
  expect(code, out + err).toBe(0)
  expect(out).toMatch(/^PASS .*2 conditions, waits, [1-9]/m)
})

test('the scenario fails with the strategy Recreate, and says why', async () => {
  appendFileSync('k8s/web.yaml', '  strategy: { type: Recreate }\n')
  const { code, out } = await orrery('run k8s/ rollout.ts')
  expect(code).toBe(1)
  expect(out).toContain('availableReplicas = 0 (was 3)')
  expect(out).toMatch(/Because: +kubectl set image deployment\/web web=nginx:1.27/)
})

test('no line of code or output needs sideways scrolling', () => {
  const lines = parseCodeBlocks(readme).flatMap(({ code }) => code.split('\n'))
  expect(lines.filter((line) => line.length > 82)).toEqual([])
})
