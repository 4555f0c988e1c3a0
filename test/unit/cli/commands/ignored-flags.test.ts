import { expect, test } from 'vitest'
import { runCliCommand } from '#test/support/cli'
import { loadCommand } from '#test/support/commands'

test.each([
  ['why pod/web orrery1.token --nodes=2', '--nodes cannot change a recorded run'],
  ['why pod/web orrery1.token --for=1s', '--for cannot change a recorded run'],
  ['draw replicaset --no-system-pods', '--no-system-pods applies to a run, not to a machine'],
  ['draw replicaset --system-pods', '--system-pods applies to a run, not to a machine'],
  ['draw replicaset --pages', '--pages applies to a list of machines, not to a machine'],
  ['draw replicaset --all', 'but not both'],
  ['draw --all --pages --theme=dark', "cannot be used with option '--theme"],
  ['draw --sequence --actor=kubelet/node-1', '--actor applies to a statechart, not to a sequence diagram'],
  ['why pod/web --nodes=2', '--nodes needs manifests or a scenario'],
  ['why pod/web web.yaml --kubeconfig=config', '--kubeconfig queries a running orrery serve'],
  ['inspect orrery1.token --namespace=shop', '--namespace cannot change a recorded run'],
  ['inspect test.ts --assume-missing', '--assume-missing needs manifests'],
  ['why pod/web orrery1.token --set=a=b', '--set cannot change a recorded run'],
  ['why pod/web --assume-missing', '--assume-missing needs manifests or a scenario'],
  ['draw orrery1.token --timeline --namespace=shop', '--namespace cannot change a recorded run'],
  ['draw replicaset --assume-missing', '--assume-missing applies to a run, not to a machine'],
  ['tools rules node-1 --assume-missing', '--assume-missing needs manifests'],
  ['inspect --playground=/ --port=1', '--port has no effect with --playground'],
  ['serve --namespace=shop --etcd=2', '--namespace needs --apply'],
  ['tools schedule --cluster=a --pod=b --json --annotations', "cannot be used with option '--json"],
  ['tools rules node-1 --api-only', "unknown option '--api-only'"],
  ['run --from=docs/examples/decision/cluster.yaml --nodes=2', "cannot be used with option '--nodes"],
  ['draw --list --out=list.txt', '--out has no effect with --list'],
  ['draw --list replicaset', 'but not both'],
  ['control time pause 5s', 'pause takes no value'],
])('orrery %s is rejected, because a part of it would be ignored', async (commandLine, message) => {
  const { command, args } = await loadCommand(commandLine.split(' '))
  const { code, err } = await runCliCommand(command, ...args)
  expect(err).toContain(message)
  expect(code).toBe(2)
})
