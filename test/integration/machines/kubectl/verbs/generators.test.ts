import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 1 })
base.kubectl('create deployment web --image=example.com/my_app:1 --port=8080')
base.kubectl("create cronjob backup --image=busybox --schedule='0 5 * * *' -- date")

test.each([
  ['create ns shop', '{.status.phase}', 'Active'],
  ['create sa app -n kube-system', '{.metadata.namespace}', 'kube-system'],
  ['create deploy a --image=x/my_app:1 --replicas=2', '{.spec.replicas} {..containers[0].name}', '2 my-app'],
  ['create job a --from=cronjob/backup', '{..ownerReferences[0].name} {..command}', 'backup ["date"]'],
  ['create cm a --from-literal=a=b=c', '{.data}', '{"a":"b=c"}'],
  ['create secret generic a --from-literal=a=b', '{.type} {.data.a}', 'Opaque Yg=='],
  ['create role a --verb=get --resource=deploy,po/log', '{.rules[*].resources}', '["pods/log"] ["deployments"]'],
  ['create rolebinding a --clusterrole=view --serviceaccount=x:y', '{..subjects[0].name}', 'y'],
  [
    'create pdb a --selector=app=web --min-available=1',
    '{.spec}',
    '{"minAvailable":1,"selector":{"matchLabels":{"app":"web"}}}',
  ],
  ['run a --image=busybox --env=A=b --command -- sleep 1', '{..command} {..env[0].value}', '["sleep","1"] b'],
  ['expose deploy web', '{.spec.selector.app} {.spec.ports[0].targetPort}', 'web 8080'],
  [
    'expose deploy/web --port=80 --target-port=http --selector=a=b',
    '{.spec.selector} {..targetPort}',
    '{"a":"b"} http',
  ],
  ['autoscale deploy web --max=4 --cpu-percent=50', '{.spec.maxReplicas} {..averageUtilization}', '4 50'],
])('%s', (line, template, stdout) =>
  expect(base.fork().kubectl(line.replace(/ -- |$/, ` -o jsonpath='${template}'$&`))).toBe(stdout),
)

test.each([
  ['create deployment a', 'required flag(s) "image" not set'],
  ['create cm a --from-literal=a=1 --from-literal=a=2', 'another key by that name'],
  ['create job a --from=deployment/web', 'must name a CronJob'],
  ['expose cronjob backup', 'cannot expose a CronJob'],
  ['run a --image=busybox --rm', 'only be used for attached'],
])('%s fails', (line, message) => expect(() => base.fork().kubectl(line)).toThrow(message))

test.each(['client', 'server'])('--dry-run=%s creates nothing', (mode) => {
  const { kubectl } = base.fork()
  expect(kubectl(`create cm a --dry-run=${mode}`)).toMatch(/^configmap\/a created \(.*dry run\)/)
  expect(kubectl('get cm a --ignore-not-found')).toBe('')
})

test("run --rm -it prints the container's output, exits with its code and deletes the pod", () => {
  const { kubectl } = base.fork()
  const result = kubectl.attempt("run a --image=busybox --rm -it --restart=Never -- sh -c 'echo hi; exit 4'")
  expect(result).toMatchObject({ exitCode: 4, stdout: 'hi\npod "a" deleted\n' })
  expect(kubectl('get pod a --ignore-not-found')).toBe('')
})
