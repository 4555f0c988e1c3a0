/** Runs command lines through the real kubectl v1.32 and the simulated one, on two equal clusters. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { enableKubectlFiles } from '#cli/input/kubectl-files'
import { CommandLineError } from '#machines/kubectl/command-line'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { splitWords } from '#runtime/cluster/commands/split-words'
import { createCluster } from '#runtime/cluster/create'
import { EMPTY_RESULTS } from '#test/support/kubectl/empty-results'
import { hasKubectl, KubectlSession } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { soakRows } from '#test/support/soak'

const read = (name: string): string => readFileSync(new URL(`oracle/${name}`, import.meta.url), 'utf8')
const readLines = (name: string) =>
  read(name)
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
const OPTIONS = { nodes: 2 }
const RESOURCES = `namespaces deployments statefulsets jobs cronjobs services configmaps secrets serviceaccounts roles
  rolebindings pdb hpa widgets pods nodes ingresses quota priorityclasses`.split(/\s+/)

/** Hides what depends on when a command ran: times, ages, revisions, and generated names and addresses. */
const mask = (text: string): string =>
  text
    .replace(/\d{4}-\d\d-\d\dT[\d:]+Z/g, 'TIME')
    .replace(/\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g, 'UID')
    .replace(/(resourceVersion"?: ?)"\d+"/g, '$1VERSION')
    .replace(/\b10\.\d+\.\d+\.\d+/g, 'IP')
    .replace(/ (?:\d+[hms]){1,2}(?= |$)/gm, ' AGE')
    .replace(/AGE +/g, 'AGE ')

/** The desired state of the objects that the lines can change. Pods of controllers follow from it. */
function listObjects(cluster: Cluster): unknown[] {
  const objects = RESOURCES.flatMap((resource) => cluster.get(resource)).filter(
    ({ kind, metadata }) => !metadata.namespace?.startsWith('kube-') && !(kind === 'Pod' && metadata.generateName),
  )
  return objects.map((object) => {
    const { name, namespace, labels, annotations, ownerReferences } = object.metadata
    const desired = {
      ...object,
      status: undefined,
      metadata: { name, namespace, labels, annotations, ownerReferences },
    }
    return JSON.parse(mask(JSON.stringify(desired)).replace(/kube-api-access-\w+/g, 'TOKEN'))
  })
}

/** The served cluster follows the wall clock, so on a busy machine it would get far ahead of the other. */
function alignClocks(clusters: readonly Cluster[]): void {
  const latestMs = Math.max(...clusters.map(({ clock }) => clock.now))
  for (const cluster of clusters) if (cluster.clock.now < latestMs) cluster.run(latestMs - cluster.clock.now)
}

function runSimulated(cluster: Cluster, line: string, stdin: string | undefined) {
  try {
    return cluster.kubectl.attempt(line, { stdin })
  } catch (error) {
    if (error instanceof CommandLineError) return { exitCode: error.exitCode, stdout: '', stderr: error.stderr }
    throw error
  }
}

function writeFiles(real: KubectlSession): void {
  const kubeconfig = readFileSync(`${real.folder}/kubeconfig`, 'utf8')
  const readPem = (name: string) => atob(new RegExp(`client-${name}-data: (\\S+)`).exec(kubeconfig)?.[1] as string)
  real.writeFile('tls.crt', readPem('certificate'))
  real.writeFile('tls.key', readPem('key'))
  real.writeFile('config.json', '{"auths":{}}')
  real.writeFile('base/kustomization.yaml', 'configMapGenerator: [{ name: generated, literals: [a=b] }]')
  real.writeFile('overlay/kustomization.yaml', 'resources: [../base]\nnamePrefix: dev-')
}

enableKubectlFiles()

test.for([
  ['lines.txt', 150],
  ...soakRows(['tutorials.txt', 50], ['revisions.txt', 15], ['deployment-scripts.txt', 25]),
] as const)(
  '%s has the exit codes, stdout and effects of the real kubectl',
  { timeout: 600_000 },
  async ([file, minimum], context) => {
    skipUnlessInstalled(context, 'kubectl v1.32', hasKubectl())
    const lines = readLines(file)
    expect(lines.length).toBeGreaterThanOrEqual(minimum)
    const real = await KubectlSession.start('20x', OPTIONS)
    context.onTestFinished(() => real.end())
    const simulated = createCluster({ ...OPTIONS, epoch: real.cluster.options.epoch })
    const clusters = [real.cluster, simulated]
    for (const cluster of clusters) {
      cluster.apply(read('app.yaml'))
      cluster.waitForReady({ stableFor: 0 })
    }
    writeFiles(real)
    for (const entry of lines) {
      const [line = '', stdin] = entry.replace(/^~/, '').replaceAll('FOLDER', real.folder).split(' <<< ')
      // kubectl takes input that starts with a brace for JSON.
      const input = stdin === undefined ? '' : `---\n${stdin}`
      alignClocks(clusters)
      const expected = await real.run(splitWords(line), 60_000, { input })
      const actual = runSimulated(simulated, line, input)
      const message = `${entry}\nreal: ${expected.err}\nsimulated: ${actual.stderr}`
      expect.soft(actual.exitCode, message).toBe(expected.code)
      if (!entry.startsWith('~')) expect.soft(mask(actual.stdout), message).toBe(mask(expected.out))
      // The simulated kubectl finds schema errors itself, and reports their line and column.
      if (/\((?!BadRequest)\w+\): error when (?:creating|replacing|deleting) /.test(expected.err))
        expect.soft(actual.stderr, message).toBe(expected.err)
      if (
        /^(?:get|logs|exec|auth|wait) /.test(line) ||
        (expected.code !== 0 && expected.out === '' && actual.stdout === '')
      )
        continue
      alignClocks(clusters)
      for (const cluster of clusters) cluster.run('15s')
      // A difference would be reported again for every later line.
      expect(listObjects(simulated), entry).toEqual(listObjects(real.cluster))
    }
  },
)

test('the real kubectl prints the empty results that the unit tests expect', async (context) => {
  skipUnlessInstalled(context, 'kubectl v1.32', hasKubectl())
  const real = await KubectlSession.start('20x', { nodes: 1, metricsServer: true })
  context.onTestFinished(() => real.end())
  real.cluster.run('70s')
  for (const [line, expected] of EMPTY_RESULTS) {
    const { code, out, err } = await real.run(line.split(' '), 60_000, { input: '' })
    expect.soft({ exitCode: code, stdout: out, stderr: err }, line).toEqual(expected)
  }
})

test('a watch and piped input give the output of the real kubectl', async (context) => {
  skipUnlessInstalled(context, 'kubectl v1.32', hasKubectl())
  const real = await KubectlSession.start('20x', { nodes: 1 })
  context.onTestFinished(() => real.end())
  const { cluster } = real
  cluster.kubectl('create role a --verb=get --resource=pods')
  for (const flags of [
    '--output-watch-events -A -l !kubernetes.io/bootstrapping',
    '-o name',
    '-o yaml',
    '-o custom-columns=A:.metadata.name,B:.kind',
  ]) {
    const line = `get roles -w ${flags}`
    const id = cluster.kubectl.runner.start(createCommandLine(line.split(' ')))
    const watch = await real.runInBackground(line, /\ba\b/)
    context.onTestFinished(watch.end)
    for (const name of ['a-much-longer-name-than-any-before-it-in-any-namespace', 'b']) {
      cluster.kubectl(`create role ${name} --verb=get --resource=pods`)
      cluster.kubectl(`delete role ${name}`)
    }
    const { stdout } = cluster.kubectl.runner.interrupt(id, 0)
    expect(stdout).toContain('a-much-longer')
    await expect.poll(watch.getOutput, { timeout: 120_000 }).toBe(stdout)
  }
  const line = 'run piped -iq --rm --image=busybox --restart=Never -- sh'
  const input = 'echo one\nsleep 5\nexit 3\n'
  const { code, out } = await real.run(line, 60_000, { input })
  expect([code, out]).toEqual([3, 'one\n'])
  expect(cluster.fork().kubectl.attempt(line.replace('piped', 'again'), { stdin: input })).toMatchObject({
    exitCode: code,
    stdout: out,
  })
})
