/** Kills `orrery serve --data-dir` at random moments, and checks that no acknowledged write is lost. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { deriveRandom } from '#actor-model/contract'
import { type KubeconfigCredentials, readKubeconfig } from '#cli/serve/kubeconfig'
import { CONFIG_MAPS, createClient } from '../e2e/serve/client.ts'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'

type Client = ReturnType<typeof createClient>
const [WRITERS, NAMES_PER_WRITER, MAX_WRITING_MS] = [4, 50, 300]

/** The expected state. Each write stores its own number in a label. */
class Ledger {
  acknowledged = 0
  private sent = 0
  private revision = 0
  /** The acknowledged value of each name, then that of a write in flight. Undefined means deleted. */
  private readonly allowed = new Map<string, readonly (string | undefined)[]>()

  /** Creates, updates and deletes objects until the connection breaks. */
  async write(client: Client, writer: number): Promise<readonly string[]> {
    for (;;) {
      const name = `w${writer}-${deriveRandom(++this.sent, 'name') % NAMES_PER_WRITER}`
      const [before] = this.allowed.get(name) ?? []
      const value = before !== undefined && this.sent % 4 === 0 ? undefined : String(this.sent)
      this.allowed.set(name, [before, value])
      const body = value && { metadata: { name, labels: { value } }, data: { padding: 'x'.repeat(this.sent % 9_000) } }
      const request =
        before === undefined
          ? client.send('POST', CONFIG_MAPS, body)
          : client.send(value ? 'PUT' : 'DELETE', `${CONFIG_MAPS}/${name}`, body)
      const response = await request.catch(() => undefined)
      if (response === undefined) return []
      if (Number(response.code) >= 300) return [`${name}: ${response.message}`]
      this.allowed.set(name, [value])
      this.revision = Math.max(this.revision, Number(response.metadata.resourceVersion ?? 0))
      this.acknowledged++
    }
  }

  async verify(client: Client): Promise<readonly string[]> {
    const { items, metadata } = await client.send('GET', CONFIG_MAPS)
    const problems = Number(metadata.resourceVersion) < this.revision ? ['the resource version went back'] : []
    for (const [name, values] of this.allowed) {
      const actual = items.find((item) => item.metadata.name === name)?.metadata.labels?.['value']
      if (!values.includes(actual)) problems.push(`${name} is ${actual}, not ${values.map(String).join(' or ')}`)
      this.allowed.set(name, [actual])
    }
    return problems
  }
}

/** @param cli The script that runs the CLI. */
export async function killServerRepeatedly(
  outcome: SoakTotals,
  cli: string,
  folder: string,
  kills: number,
): Promise<void> {
  const [ledger, progress, kubeconfig] = [new Ledger(), new ThrottledLogger(), join(folder, 'kubeconfig')]
  const args = [cli, 'serve', '--api-only', '--port=0', '--kubeconfig', kubeconfig, '--data-dir', join(folder, 'data')]
  let firstCredentials: KubeconfigCredentials | undefined
  let startupMs = 0
  // The last round only verifies the one before it.
  for (let round = 0; round <= kills; round++) {
    const startedAt = performance.now()
    const server = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const exited = once(server, 'exit')
    const fraction = (deriveRandom(round, 'kill') % 1_000) / 1_000
    const checks: Promise<readonly string[]>[] = []
    try {
      // Every tenth kill interrupts the start-up.
      if (round % 10 === 5 && round < kills) await sleep(startupMs * (0.5 + fraction / 2))
      else {
        await Promise.race([once(server.stdout, 'data'), exited])
        startupMs = performance.now() - startedAt
        const credentials = readKubeconfig(kubeconfig)
        const {
          authority: ca,
          client: { certificate: cert, key },
        } = (firstCredentials ??= credentials)
        const client = createClient({ url: credentials.server, tls: { ca, cert, key } })
        checks.push(ledger.verify(client))
        await checks[0]
        if (round < kills) for (let writer = 0; writer < WRITERS; writer++) checks.push(ledger.write(client, writer))
        await sleep(MAX_WRITING_MS * fraction)
      }
    } finally {
      server.kill('SIGKILL')
    }
    const problems = (await Promise.all(checks)).flat()
    if ((await exited)[1] !== 'SIGKILL') problems.push('the server exited by itself')
    for (const problem of problems) console.log(`FAIL: after ${round} kills, ${problem}`)
    outcome[problems.length === 0 ? 'passed' : 'failed']++
    progress.log(() => `data-dir: ${round} of ${kills} kills`)
  }
  console.log(`data-dir: ${kills} kills, ${ledger.acknowledged} acknowledged writes`)
}
