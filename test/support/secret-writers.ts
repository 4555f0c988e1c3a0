/** The objects of an application in which a program writes the Secret `tls`, which the Deployment `gate` mounts. */
import type { ApiObject } from '#protocol/objects'

const RBAC = 'rbac.authorization.k8s.io'
export const CREATE_RULE = { apiGroups: [''], resources: ['secrets'], verbs: ['create'] }
export const NAMING_RULE = { ...CREATE_RULE, verbs: ['get'], resourceNames: ['tls'] }
export const WRITER = { name: 'certs', image: 'acme/certs:1', args: ['--secret-name=tls'] }

export const createRights = (rules: object[] = [CREATE_RULE]) =>
  [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'certs' } },
    { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata: { name: 'certs' }, rules },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata: { name: 'certs' },
      roleRef: { apiGroup: RBAC, kind: 'Role', name: 'certs' },
      subjects: [{ kind: 'ServiceAccount', name: 'certs', namespace: 'default' }],
    },
  ] as ApiObject[]

export function createWriterJob(container: object = WRITER, podSpec: object = {}, behaviour?: string) {
  const metadata = { annotations: behaviour ? { 'orrery.dev/behaviour': behaviour } : {} }
  const spec = { restartPolicy: 'Never', serviceAccountName: 'certs', containers: [container], ...podSpec }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'certs' } }
  return { ...job, spec: { backoffLimit: 0, template: { metadata, spec } } } as ApiObject
}

export function createWorkload(name: string, podSpec: object = {}, spec: object = {}, kind = 'Deployment') {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name, image: `acme/${name}:1` }], ...podSpec } }
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  } as ApiObject
}

export const createGate = (secretName = 'tls', key = 'crt') =>
  createWorkload('gate', {
    volumes: [{ name: 'v', secret: { secretName, items: [{ key, path: key }] } }],
    containers: [{ name: 'gate', image: 'acme/gate:1', volumeMounts: [{ name: 'v', mountPath: '/certs' }] }],
  })

export const withMetadata = (object: ApiObject, metadata: object): ApiObject => ({
  ...object,
  metadata: { ...object.metadata, ...metadata },
})

export const toHooks = (objects: readonly ApiObject[], events = 'pre-install,pre-upgrade'): ApiObject[] =>
  objects.map((object) =>
    withMetadata(object, { annotations: { 'helm.sh/hook': events, 'helm.sh/hook-delete-policy': 'hook-succeeded' } }),
  )
