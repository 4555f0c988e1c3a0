/** Tests the error messages for a server that cannot start. */
import { expect, test } from 'vitest'
import { InvalidInputError } from '#cli/common/errors'
import { serveCluster } from '#cli/serve/serve-cluster'
import { createCluster } from '#runtime/cluster/create'

const cluster = createCluster({ nodes: 0 })
const fail = (error: unknown): void => {
  throw error
}
const open = (port: number, kubeconfig: string) =>
  serveCluster(cluster, { speed: 'paused', port, kubeconfig, onFatalError: fail, logError: fail })

test('rejects a port that is out of range', async () => {
  await expect(open(70_000, 'unused')).rejects.toThrow(
    new InvalidInputError('invalid port 70000; the maximum is 65535'),
  )
})
test('reports a kubeconfig that cannot be written', async () => {
  await expect(open(0, '/nowhere/at/all')).rejects.toThrow(/^\/nowhere\/at\/all: cannot be written \(ENOENT/)
})
