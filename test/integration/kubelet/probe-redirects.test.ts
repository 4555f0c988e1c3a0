import { expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { createCluster } from '#runtime/public-api/index'

const program = await loadProgram('test/integration/programs/fixtures/redirect-server.mjs')
const base = createCluster({ nodes: 1, images: [{ image: 'app', program }] })
base.kubectl('create configmap pages --from-literal=page=hello')

test.each([
  ['nginx', '/indexed', undefined],
  ['nginx', '/bare', 'statuscode: 403'],
  ['nginx', 'bare', 'statuscode: 403'],
  ['app', '10', 'stopped after 10 redirects'],
  ['app', '/9', undefined],
  ['app', '/10', 'stopped after 10 redirects'],
  ['app', '/to/?../0', undefined],
  ['app', '/to/?/missing', 'statuscode: 404'],
  ['app', '/to/?//example.com/missing', undefined],
])('a probe that %s redirects from %s fails with %s', (image, path, failure) => {
  const cluster = base.fork()
  cluster.apply(`
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  volumes:
    - {name: v, configMap: {name: pages, items: [{key: page, path: indexed/index.html}, {key: page, path: bare/a}]}}
  containers:
    - name: c
      image: ${image}
      volumeMounts: [{name: v, mountPath: /usr/share/nginx/html}]
      readinessProbe: {httpGet: {port: 80, path: '${path}'}}`)
  cluster.run('1m')
  expect(cluster.pod('a').ready).toBe(failure === undefined)
  if (failure !== undefined) expect(cluster.kubectl('get events')).toContain(failure)
})
