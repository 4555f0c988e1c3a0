/** Replays the console blocks of the guide against its operator. */
import { readFileSync } from 'node:fs'
import { KubeConfig } from '@kubernetes/client-node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { faultCommand } from '#cli/commands/fault'
import { snapshotCommand } from '#cli/commands/snapshot'
import { type RunningServer, startServer } from '#cli/serve/start-server'
import { expectQuotation } from '#test/support/quotations/expect'
import { startOperator } from '../../../docs/examples/backup-operator/operator.ts'
import { createClient } from './client.ts'

async function run(server: RunningServer, line: string): Promise<string> {
  const { cluster, kubeconfig } = server
  if (line === 'kubectl get jobs -o name')
    return cluster
      .get('jobs')
      .map(({ metadata }) => `job.batch/${metadata.name}\n`)
      .join('')
  if (line === 'kubectl create configmap backup-db') {
    expect(await createClient(server).create('backup-db')).toMatchObject({ code: 201 })
    await expect
      .poll(() => cluster.get('configmaps', 'backup-db')?.data, { timeout: 120_000 })
      .toEqual({ started: 'true' })
    return ''
  }
  const [name, ...args] = line.split(' ').slice(3)
  const command = name === 'fault' ? faultCommand() : snapshotCommand()
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  try {
    await command.parseAsync([...args, '--kubeconfig', kubeconfig], { from: 'user' })
    return write.mock.calls.map(([text]) => text).join('')
  } finally {
    write.mockRestore()
  }
}

test('the operator passes, fails when a response is lost, and is fixed', { tags: 'update' }, async () => {
  const page = 'docs/guides/kubectl.md'
  const [before = '', section = ''] = readFileSync(page, 'utf8').split('## Make an API request fail')
  const firstIndex = before.match(/^```console$/gm)?.length ?? 0
  const blocks = [...section.matchAll(/```console\n(.*?)```/gs)].map(([, block = '']) => block)
  expect(blocks).toHaveLength(3)
  const server = await startServer({ nodes: 1 })
  const config = new KubeConfig()
  config.loadFromFile(server.kubeconfig)
  let stop = await startOperator(config, 'lose-response')
  onTestFinished(() => stop().then(server.close))
  for (const [i, block] of blocks.entries()) {
    if (block === blocks.at(-1)) stop = await stop().then(() => startOperator(config))
    let transcript = ''
    for (const [line] of block.matchAll(/^\$ .*/gm)) transcript += `${line}\n${await run(server, line.slice(2))}`
    expectQuotation({ page, index: firstIndex + i, language: 'console', extent: 'whole' }, transcript)
  }
})
