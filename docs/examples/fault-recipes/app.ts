/** The application of the recipes: a front end, its settings and its database. */
import type { Manifest, Pod } from 'kube-orrery'

export interface AppSettings {
  /** Default: 2. */
  readonly replicas?: number
  /** Replaces fields of the front end's container. */
  readonly container?: Partial<Pod['spec']['containers'][number]>
  readonly otherObjects?: readonly Manifest[]
}

export const createApp = ({ replicas = 2, container, otherObjects = [] }: AppSettings): Manifest[] => [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { THEME: 'dark' } },
  ...createServer('db', 1, 5432, { image: 'postgres:17', env: [{ name: 'POSTGRES_PASSWORD', value: 'example' }] }),
  ...createServer('web', replicas, 80, {
    image: 'registry.example/web:1',
    readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2 },
    ...container,
  }),
  ...otherObjects,
]

function createServer(name: string, replicas: number, port: number, container: AppSettings['container']): Manifest[] {
  const labels = { app: name }
  const containers = [{ name, ports: [{ containerPort: port }], ...container }]
  const template = { metadata: { labels }, spec: { containers } }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: labels, ports: [{ port }] } },
  ]
}

export const AUTOSCALER: Manifest = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'web' },
  spec: { minReplicas: 2, maxReplicas: 4, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } },
}

/** Returns a Job that needs the database. */
export function createReportJob(backoffLimit: number): Manifest {
  const containers = [{ name: 'report', image: 'busybox', command: ['nc', '-z', 'db', '5432'] }]
  const template = { spec: { containers, restartPolicy: 'Never' } } as const
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'report' }, spec: { backoffLimit, template } }
}
