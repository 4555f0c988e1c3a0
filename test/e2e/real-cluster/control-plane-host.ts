/**
 * Runs a real control plane without nodes until its input closes, and prints the administrator's token. It serves the
 * API on a Unix socket, which can be reached from outside its network namespace.
 */
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { startRealApiServer } from '#test/support/real-kubernetes'

const [release = '', socketPath = ''] = process.argv.slice(2)
process.stdin.resume().on('close', () => process.exit())
// Without a cache and with constant compaction, a watch of PodTemplates soon cannot resume.
const flags = ['--authorization-mode=RBAC', '--watch-cache-sizes=podtemplates#0', '--etcd-compaction-interval=1s']
// On a busy disk, waiting for fsync would delay the server's answers enough to count as an outage.
const etcdFlags = ['--unsafe-no-fsync']
const server = await startRealApiServer(release, { flags, etcdFlags, isIsolationOptional: true })
server.startComponent('kube-controller-manager', [
  '--leader-elect=true',
  // A busy machine must not cost the only instance its Lease.
  '--leader-elect-lease-duration=120s',
  '--leader-elect-renew-deadline=100s',
  '--controllers=serviceaccount,namespace,garbagecollector,resourcequota,clusterrole-aggregation',
])
const port = Number(new URL(server.config.getCurrentCluster()?.server ?? '').port)
createServer((socket) =>
  pipeline(socket, connect({ port, host: '127.0.0.1', noDelay: true }), socket, () => undefined),
).listen(socketPath, () => console.log(server.config.getCurrentUser()?.token))
