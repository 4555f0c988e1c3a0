/** Describes the objects of one cluster with the real kubectl v1.32 and with the simulated one. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hasKubectl, KubectlSession } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const SETUP = [
  'scale deploy/web --replicas=4',
  'set image deploy/web app=nginx:1.28',
  'create cronjob tick --image=busybox --schedule="* * * * *" -- sleep 999',
  'create service externalname alias --external-name=example.com',
  'create service clusterip empty --tcp=80',
  'expose pod full --port=80',
  'create quota team -n kube-public --hard=cpu=1,pods=2',
  'create configmap one --from-literal=a=b',
  'taint node node-2 b=c:PreferNoSchedule a:PreferNoSchedule',
  `patch node node-1 --subresource=status -p '{"status":{"capacity":{"example.com/dongle":"4"}}}'`,
  'autoscale sts/db --max=2',
  `patch hpa many --subresource=status -p '{"status":{"currentMetrics":[{"type":"Resource","resource":{"name":"cpu","current":{"averageUtilization":7,"averageValue":"14m"}}},{"type":"Resource","resource":{"name":"memory","current":{"averageValue":"1Mi"}}}]}}'`,
  `patch pvc copy --subresource=status -p '{"status":{"conditions":[{"type":"Resizing","status":"True","message":"soon"}]}}'`,
]
const SELECTIONS = [
  'pods --show-events=false',
  'pod box',
  'pod db',
  'deploy,rs,sts,ds,rc,job,cronjob --show-events=false',
  'services',
  'pvc,hpa --show-events=false',
  'nodes --show-events=false',
  'cm/one secret/login widget/first ns/default ns/kube-public',
  'quota,limits -n kube-public',
]

/** The real kubectl takes ages from the host's clock, and they set the width of a column of the Events. */
function maskAges(text: string): string {
  const masked = text.replace(/ {2}(?:<invalid>|(?:\d+[dhms]){1,2})(?= |$)/gm, '  AGE')
  return masked.replace(/^Events:\n(?: .*\n)+/gm, (events) => events.replace(/ +/g, ' '))
}

test('describe prints what the real kubectl prints', async (context) => {
  skipUnlessInstalled(context, 'kubectl v1.32', hasKubectl())
  const real = await KubectlSession.start('paused', { nodes: 2 })
  context.onTestFinished(() => real.end())
  const { cluster } = real
  for (const name of ['app', 'described'])
    cluster.apply(readFileSync(new URL(`oracle/${name}.yaml`, import.meta.url), 'utf8'))
  for (const line of SETUP) cluster.kubectl(line)
  cluster.run('70s')
  for (const selection of SELECTIONS) {
    const describe = () => maskAges(cluster.fork().kubectl(`describe ${selection}`))
    const before = describe()
    const expected = maskAges(await real.getOutput(`describe ${selection}`))
    // Requests take simulated time, in which a Lease can be renewed.
    expect.soft(before === expected ? before : describe(), selection).toBe(expected)
  }
})
