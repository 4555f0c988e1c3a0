/** Replays recorded kubectl commands on a cluster with three fake nodes and the fixtures of the recording. */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { RECORDED_RELEASE } from '#test/reference/recorded-release'
import { KubectlSession } from '#test/support/kubectl/session'
import { matchesRecordedOutput } from './output-matcher.ts'

export interface RecordedKubectlStep {
  readonly argv?: readonly string[]
  readonly stdin?: string
  readonly env?: Readonly<Record<string, string>>
  readonly exit?: number
  readonly stdout?: string
  readonly stderr?: string
  readonly sleepSeconds?: number
  readonly killAfterSeconds?: number
}
export interface RecordedKubectlCase {
  readonly name: string
  readonly namespace: string
  readonly fixtures?: readonly string[]
  readonly files?: Readonly<Record<string, string>>
  readonly steps: readonly RecordedKubectlStep[]
}
/** Fixtures by name: the manifest, the kubectl arguments that apply it, and the commands that wait for it. */
export type KubectlFixtures = Readonly<
  Record<string, { apply: readonly string[]; manifest: string; wait?: readonly string[] }>
>

export class KubectlCaseRunner {
  private readonly kubectl: KubectlSession
  private readonly fixtures: KubectlFixtures
  private readonly preparedNamespaces = new Set<string>()
  private readonly kubeconfig: string

  private constructor(kubectl: KubectlSession, fixtures: KubectlFixtures) {
    this.kubectl = kubectl
    this.fixtures = fixtures
    this.kubeconfig = readFileSync(join(kubectl.folder, 'kubeconfig'), 'utf8')
  }

  static async create(fixtures: KubectlFixtures): Promise<KubectlCaseRunner> {
    const kubectl = await KubectlSession.start('real', {
      ...RECORDED_RELEASE,
      nodes: 0,
      fakeNodes: 1,
      localVolumes: false,
    })
    await kubectl.getOutput('delete nodes --all')
    const nodes = [1, 2, 3].map((number) => JSON.stringify(createNode(number))).join('\n')
    await kubectl.getOutput(['create', '-f', kubectl.writeFile('nodes.json', nodes)])
    return new KubectlCaseRunner(kubectl, fixtures)
  }

  /**
   * Returns a description of the first command whose exit code or output differs from the recording, or an empty array.
   */
  async runCase({ namespace, fixtures = [], files = {}, steps }: RecordedKubectlCase): Promise<readonly string[]> {
    // Some cases modify the kubeconfig.
    this.kubectl.writeFile('kubeconfig', this.kubeconfig)
    await this.prepareNamespace(namespace, fixtures)
    await this.kubectl.getOutput(['config', 'set-context', '--current', '--namespace', namespace])
    const folder = join(this.kubectl.folder, 'work')
    rmSync(folder, { recursive: true, force: true })
    for (const [name, text] of Object.entries({ ...files, '.keep': '' })) write(join(folder, name), text)
    const differences: (readonly string[] | undefined)[] = []
    // All steps run even after a mismatch, because later cases depend on their effects.
    for (const step of steps) differences.push(await this.runStep(step, folder))
    return differences.find((difference) => difference !== undefined) ?? []
  }

  end(): void {
    this.kubectl.end()
  }

  private async runStep(step: RecordedKubectlStep, folder: string): Promise<readonly string[] | undefined> {
    const { argv, stdin = '', env = {}, exit, stdout = '', stderr = '', sleepSeconds = 0, killAfterSeconds } = step
    if (argv === undefined) return void (await new Promise((done) => setTimeout(done, sleepSeconds * 1_000)))
    const timeoutMs = killAfterSeconds === undefined ? undefined : killAfterSeconds * 1_000
    const { code, out, err } = await this.kubectl.run(argv, timeoutMs, { cwd: folder, input: stdin, env })
    const exitMatches = killAfterSeconds !== undefined || code === exit
    const errorMatches = matchesRecordedOutput(normalizeUsageError(stderr), normalizeUsageError(err))
    if (exitMatches && matchesRecordedOutput(stdout, out) && errorMatches) return undefined
    const problem = exitMatches ? 'printed something else:' : `ended with ${code}, not ${exit}:`
    return [`kubectl ${argv.join(' ')}`, problem, `${out}${err}`]
  }

  private async prepareNamespace(namespace: string, fixtures: readonly string[]): Promise<void> {
    if (this.preparedNamespaces.has(namespace)) return
    this.preparedNamespaces.add(namespace)
    await this.kubectl.run(['create', 'namespace', namespace])
    for (const name of fixtures) {
      const { apply, manifest, wait = [] } = this.fixtures[name] as KubectlFixtures[string]
      await this.kubectl.run([...apply, '-n', namespace], undefined, { input: manifest })
      for (const command of wait) await this.kubectl.getOutput([...command.split(' '), '-n', namespace])
    }
  }
}

/** Builds of kubectl 1.32 capitalize their own usage errors differently. No server is involved in those. */
const normalizeUsageError = (text: string): string => text.replace(/^Error: /, 'error: ')

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** Builds a Node like those in the recorded cluster. */
function createNode(number: number): object {
  const name = `node-${number}`
  const resources = { cpu: '8', memory: '32Gi', pods: '110' }
  const labels = {
    'kubernetes.io/hostname': name,
    'kubernetes.io/os': 'linux',
    'kubernetes.io/arch': 'amd64',
    'topology.kubernetes.io/zone': number === 2 ? 'z0' : 'z1',
    ...(number === 1 ? { 'node-role.kubernetes.io/control-plane': '' } : {}),
  }
  const annotations = { 'kwok.x-k8s.io/node': 'fake', 'node.alpha.kubernetes.io/ttl': '0' }
  const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }]
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, annotations, labels },
    status: { capacity: resources, allocatable: resources, addresses, nodeInfo: { kubeletVersion: 'v1.32.5' } },
  }
}
