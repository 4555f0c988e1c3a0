/** Replays the recorded kubectl commands that need a kubelet, with the real kubectl against a paused cluster. */

import { join } from 'node:path'
import { parseSimulationPace } from '#runtime/actor-system/drivers/pacing'
import { matchesRecordedOutput } from '#test/e2e/kubectl/output-matcher'
import { hasKubectl, KubectlSession } from '#test/support/kubectl/session'
import { type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { readJsonLines } from '../recording-files.ts'
import { KUBELET_CLI_PODS } from './kubelet-cli-pods.ts'
import { RECORDED_NODE_OPTIONS } from './scenario.ts'

interface RecordedCommand {
  readonly name: string
  readonly argv: readonly string[]
  readonly stdin?: string
  /** The exit code, or text such as `timeout after 3s`. */
  readonly rc: number | string
  readonly stdout: string
  readonly stderr: string
  /** What curl received through a forwarded port. */
  readonly client?: { readonly stdout: string }
}

export const kubeletCliFamily: RecordingFamily = {
  area: 'node',
  family: 'kubelet/cli',
  isSlow: true,
  async replay(folder) {
    const commands = readJsonLines<RecordedCommand>(join(folder, 'node/kubelet/cli.jsonl'))
    if (commands === undefined) return undefined
    if (!hasKubectl()) throw new Error('kubectl v1.32 is not on the PATH')
    const kubectl = await KubectlSession.start('paused', {
      ...RECORDED_RELEASE,
      ...RECORDED_NODE_OPTIONS,
      epoch: Date.now() - 60_000,
    })
    const advance = (ms: number) => new Promise<void>((done) => kubectl.server.live.fastForward(ms, done))
    try {
      await kubectl.getOutput('create namespace ref')
      await kubectl.getOutput('config set-context --current --namespace ref')
      await advance(1_000)
      await kubectl.getOutput([
        'create',
        '-f',
        kubectl.writeFile('pods.json', KUBELET_CLI_PODS.map((pod) => JSON.stringify(pod)).join('\n')),
      ])
      // The recorded logs are from just after the third crash, at about 24 s, and `get pods` shows an age of 42 s.
      await advance(24_000)
      const outcomes: ReplayOutcome[] = []
      const firstGet = commands.find(({ argv }) => argv[1] === 'get' || argv[1] === 'describe')
      for (const command of commands) {
        if (command === firstGet) await advance(18_000)
        if (command.argv[1] === 'delete') kubectl.server.live.speed = parseSimulationPace('real')
        outcomes.push({
          name: command.name,
          differences: await (command.client ? forwardPort : runCommand)(kubectl, command),
        })
      }
      return summarizeOutcomes('node', 'kubelet/cli', outcomes)
    } finally {
      kubectl.end()
    }
  },
}

async function runCommand(
  kubectl: KubectlSession,
  { argv, stdin = '', rc, stdout, stderr }: RecordedCommand,
): Promise<string[]> {
  const args = argv
    .slice(1)
    .map((arg) => arg.replace('<time>', '2026-01-01T00:00:00Z').replace(/^\/run\//, `${kubectl.folder}/`))
  const timeoutSeconds = Number(/timeout after (\d+)s/.exec(String(rc))?.[1] ?? 20)
  const { code, out, err } = await kubectl.run(args, timeoutSeconds * 1_000, { input: stdin })
  const normalize = args[0] === 'logs' ? groupLinesByStream : (text: string) => text
  return [
    ...(code === (typeof rc === 'number' ? rc : -1) ? [] : [`ended with ${code}, not ${rc}`]),
    ...diffOutput(normalize(stdout), normalize(out)),
    ...diffOutput(stderr, err),
  ]
}

async function forwardPort(
  kubectl: KubectlSession,
  { argv, stdout, stderr, client }: RecordedCommand,
): Promise<string[]> {
  const command = `${argv.slice(1).join(' ').replace('<localport>', '')} --address 127.0.0.1`
  const { match, getOutput, end } = await kubectl.runInBackground(command, /127\.0\.0\.1:(\d+)/)
  const body = await fetch(`http://127.0.0.1:${match[1]}/`)
    .then((response) => response.text())
    .catch(() => '')
  await new Promise((done) => setTimeout(done, 300))
  end()
  return [...diffOutput(client?.stdout ?? '', body), ...diffOutput(stdout + stderr, getOutput())]
}

/** Stdout and stderr are separate pipes, so only the order within each is defined. Their lines differ in the first word. */
const groupLinesByStream = (text: string): string =>
  text
    .split(/(?<=\n)/)
    .toSorted((a, b) => getFirstWord(a).localeCompare(getFirstWord(b)))
    .join('')
const getFirstWord = (line: string): string => line.split(' ')[0] ?? ''

/** Masks what the recording left in although it belongs to the recorder: ages, its registry and klog headers. */
const maskOutput = (text: string): string =>
  text
    .replace(/(?<=  |\(|over )(?:\d+[ms])+(?=[ )\n])/g, 'AGE')
    .replace(/(Image ID: +)\S+@/g, '$1@')
    .replace(/^E\d{4} [^\]]*\]/gm, 'KLOG')

function diffOutput(recorded: string, printed: string): string[] {
  const expected = maskOutput(recorded)
    .replace(/<(id|digest|time|podIP|nodeIP|kernel|localport)(:\d+)?>/g, '<rand>')
    .split('\n')
  const actual = maskOutput(printed).split('\n')
  for (let i = 0; i < Math.max(expected.length, actual.length); i++)
    if (!matchesRecordedOutput(expected[i] ?? '(end)', actual[i] ?? '(end)'))
      return [`printed "${actual[i]}", not "${expected[i]}"`]
  return []
}
