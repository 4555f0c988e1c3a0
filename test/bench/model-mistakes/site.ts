/** A static site behind an Ingress switches between two pages, and to a maintenance page. */

import { type Cluster, createCluster, type Traffic } from 'kube-orrery'
import { type ModelTest, runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type Application, type Mistake, plantMistake, runScript } from './application.ts'

const createServer = (name: string, page: string) => `
apiVersion: v1
kind: ConfigMap
metadata: { name: ${name} }
data: { index.html: ${page} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      volumes: [{ name: page, configMap: { name: ${name} } }]
      containers:
        - name: nginx
          image: nginx:1.27
          ports: [{ name: http, containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts: [{ name: page, mountPath: /usr/share/nginx/html }]`

const SOURCES = {
  site: createServer('site', 'regular'),
  notice: createServer('notice', 'closed'),
  routing: `
apiVersion: v1
kind: Service
metadata: { name: www }
spec: { selector: { app: site }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: www }
spec:
  rules:
    - host: www.example.com
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: www, port: { number: 80 } } } }]`,
  startSale: `patch configmap site -p '{"data":{"index.html":"sale"}}'`,
  endSale: `patch configmap site -p '{"data":{"index.html":"regular"}}'`,
  close: `patch service www -p '{"spec":{"selector":{"app":"notice"}}}'`,
  open: `patch service www -p '{"spec":{"selector":{"app":"site"}}}'`,
}

const machine = createMachine({
  id: 'site',
  initial: 'regular',
  states: {
    regular: { on: { startSale: 'sale', close: 'closed' } },
    sale: { on: { endSale: 'regular' } },
    closed: { on: { open: 'regular' } },
  },
})

function createModel(sources: typeof SOURCES): ModelTest<typeof machine, { cluster: Cluster; requests: Traffic }> {
  return {
    machine,
    setup() {
      const cluster = createCluster({ nodes: 1, ingress: true })
      for (const manifests of [sources.site, sources.notice, sources.routing]) cluster.apply(manifests)
      cluster.waitForReady()
      return { cluster, requests: cluster.traffic('http://www.example.com', { from: 'outside', perSecond: 1 }) }
    },
    events: {
      startSale: ({ cluster }) => runScript(cluster, sources.startSale),
      endSale: ({ cluster }) => runScript(cluster, sources.endSale),
      close: ({ cluster }) => runScript(cluster, sources.close),
      open: ({ cluster }) => runScript(cluster, sources.open),
    },
    states: { '*': ({ requests }, { value }) => requests.lastResult?.body === value },
    always: { 'no request fails': ({ requests }) => requests.failed === 0 },
  }
}

const MISTAKES: readonly Mistake<keyof typeof SOURCES>[] = [
  {
    name: 'page mounted with subPath',
    edit: ['site', 'nginx/html', 'nginx/html/index.html, subPath: index.html'],
    effect: 'The page never changes.',
    symptom: /not within.* after startSale/,
  },
  {
    name: 'immutable ConfigMap',
    edit: ['site', 'kind: ConfigMap', 'kind: ConfigMap\nimmutable: true'],
    effect: 'The patch is refused.',
    symptom: /immutable/,
  },
  {
    name: 'wrong document root',
    edit: ['notice', '/usr/share/nginx/html', '/var/www/html'],
    effect: 'Visitors see the stock page in place of the notice.',
    symptom: /not within.* after close/,
  },
  {
    name: 'port names differ',
    edit: ['notice', 'name: http', 'name: web'],
    effect: 'The Service has no endpoints after the switch.',
    symptom: /no request fails/,
  },
  {
    name: 'Ingress names the wrong port',
    edit: ['routing', 'number: 80', 'number: 8080'],
    effect: 'Every request gets a 503.',
    symptom: /no request fails/,
  },
  {
    name: 'misspelt key',
    edit: ['startSale', 'index.html', 'index.htm'],
    effect: 'The regular page stays.',
    symptom: /not within.* after startSale/,
  },
  {
    name: 'patch of the wrong ConfigMap',
    edit: ['endSale', 'configmap site', 'configmap notice'],
    effect: 'The sale never ends.',
    symptom: /not within.* after endSale/,
  },
  {
    name: 'reopening removes the notice server',
    edit: ['open', `}'`, `}'\nscale deployment/notice --replicas=0`],
    effect: 'The next maintenance is an outage.',
    symptom: /no request fails/,
  },
]

export const site: Application = {
  name: 'site',
  sources: SOURCES,
  mistakes: MISTAKES,
  run: (mistake) => runModel(createModel(plantMistake(SOURCES, mistake))),
}
