/**
 * In lockstep mode, time advances only while all clients are idle. The result of an external controller therefore
 * depends neither on its own speed nor on the simulator's.
 */
import { type ClientHttp2Session, connect } from 'node:http2'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import { KubectlSession } from '#test/support/kubectl/session'

interface ConfigMap {
  readonly metadata: {
    readonly name: string
    readonly uid?: string
    readonly resourceVersion?: string
    readonly creationTimestamp?: string
    readonly labels?: Readonly<Record<string, string>>
  }
}
type DelaySchedule = (step: number) => number

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
/** The number of ConfigMaps that the controller creates after the first. */
const GENERATIONS = 6

/** Sends one HTTP/2 request. `onLine` receives each line of the response as it arrives. */
function sendRequest(
  session: ClientHttp2Session,
  method: string,
  path: string,
  body?: unknown,
  onLine?: (text: string) => void,
): Promise<string> {
  const stream = session.request({ ':method': method, ':path': path, 'content-type': 'application/json' })
  stream.end(body === undefined ? undefined : JSON.stringify(body))
  return new Promise((resolve, reject) => {
    let text = ''
    stream.setEncoding('utf8')
    stream.on('data', (chunk: string) => {
      text += chunk
      if (onLine === undefined) return
      const lines = text.split('\n')
      text = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    })
    stream.on('end', () => resolve(text))
    stream.on('error', reject)
  })
}

/** Runs an external controller that creates a successor for each ConfigMap, and returns the final ConfigMaps. */
async function runController(
  controllerDelay: DelaySchedule,
  clusterDelay: DelaySchedule,
): Promise<readonly ConfigMap[]> {
  const session = await KubectlSession.start('lockstep', { nodes: 1, epoch: 1_767_225_600_000 }, 60)
  const { server, authority, client } = readKubeconfig(join(session.folder, 'kubeconfig'))
  const connection = connect(server, { ca: authority, cert: client.certificate, key: client.key })
  const stallTimer = setInterval(() => blockEventLoop(clusterDelay(session.cluster.system.counts.count)), 10)
  let steps = 0
  const finished = new Promise<void>((resolve) => {
    void sendRequest(connection, 'GET', `${CONFIG_MAPS}?watch=1&labelSelector=generation`, undefined, (line) => {
      const { object } = JSON.parse(line) as { object: ConfigMap }
      const generation = Number(object.metadata.labels?.['generation'])
      if (generation >= GENERATIONS) return resolve()
      setTimeout(() => void create(generation + 1), controllerDelay(++steps))
    }).catch(() => undefined)
  })
  const create = (generation: number): Promise<string> =>
    sendRequest(connection, 'POST', CONFIG_MAPS, {
      metadata: { generateName: 'g-', labels: { generation: String(generation) } },
    })
  await create(0)
  await finished
  const { items } = JSON.parse(await sendRequest(connection, 'GET', `${CONFIG_MAPS}?labelSelector=generation`)) as {
    items: readonly ConfigMap[]
  }
  clearInterval(stallTimer)
  connection.destroy()
  session.end()
  return items
}

function blockEventLoop(ms: number): void {
  for (const until = performance.now() + ms; performance.now() < until;);
}

test('the objects and their timestamps are identical when either side is slow', async () => {
  const baseline = await runController(
    () => 0,
    () => 0,
  )
  expect(baseline).toHaveLength(GENERATIONS + 1)
  const slowController = await runController(
    (step) => (step * 37) % 35,
    () => 0,
  )
  const slowCluster = await runController(
    (step) => (step * 23) % 25,
    (count) => (count * 7) % 9,
  )
  expect(slowController).toEqual(baseline)
  expect(slowCluster).toEqual(baseline)
})
