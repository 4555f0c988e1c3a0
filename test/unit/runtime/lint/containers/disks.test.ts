import { expect, test } from 'vitest'
import { core, deployment, listDetails } from '../lint.ts'

const DATA = '/var/lib/postgresql/data'
const VOLUMES = 'volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]'
const USER = 'securityContext: { runAsUser: 7 }'

const storageClass = (provisioner: string, parameters = '') => `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: disk, annotations: { storageclass.kubernetes.io/is-default-class: 'true' } }
provisioner: ${provisioner}
parameters: { ${parameters} }`
const DISKS = storageClass('ebs.csi.aws.com')
const claim = (spec = '') => core('PersistentVolumeClaim', 'data', `spec: { ${spec} }`)
const mount = (fields = '') => `volumeMounts: [{ name: data, mountPath: ${DATA}, ${fields} }]`
const initContainer = (user: number, command = '') =>
  `initContainers: [{ name: prepare, image: busybox, command: [${command}], securityContext: { runAsUser: ${user} }, ${mount()} }]`
const app = (pod: string, mountFields = '', name = 'notes') =>
  deployment(name, `image: shop/notes:1, ${mount(mountFields)}`, `${VOLUMES}, ${pod}`)
const postgres = (container = mount(), pod = '', image = 'postgres:17') =>
  deployment('db', `image: '${image}', ${container}`, `${VOLUMES}, ${pod}`)

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template: { metadata: { labels: { app: db } }, spec: { ${USER}, containers: [{ name: db, image: 'postgres:17', ${mount()} }] } }
  volumeClaimTemplates: [{ metadata: { name: data }, spec: {} }]`

test.each<[string, string[], string[]]>([
  ['a user other than root', [app(USER)], ['data fsGroup']],
  ['runAsNonRoot', [app('securityContext: { runAsNonRoot: true }')], ['data fsGroup']],
  ['such a user and a subPath', [app(USER, 'subPath: a')], ['data fsGroup']],
  ['an init container that is not root either', [app(`${USER}, ${initContainer(7)}`)], ['data fsGroup']],
  ['an init container that is root', [app(`${USER}, ${initContainer(0)}`)], []],
  ['an unknown user', [app('')], []],
  ['fsGroup', [app('securityContext: { runAsUser: 7, fsGroup: 7 }')], []],
  ['a read-only mount', [app(USER, 'readOnly: true')], []],
  ['another workload that may change the owner', [app(USER), app('', '', 'admin')], []],
  ['a file share', [app(USER), storageClass('efs.csi.aws.com')], []],
  ['a local directory', [app(USER), storageClass('rancher.io/local-path')], []],
  ['an existing volume', [app(USER), claim('volumeName: old')], []],
  ['a clone', [app(USER), claim('dataSource: { kind: PersistentVolumeClaim, name: old }')], []],
  ['PostgreSQL at the root', [postgres()], ['data lost+found']],
  ['both mistakes in a claim template', [statefulSet], ['data fsGroup', 'data lost+found']],
  [
    'PGDATA at the root',
    [postgres(`${mount()}, env: [{ name: PGDATA, value: ${DATA}/ }]`, '', 'postgres:18')],
    ['data lost+found'],
  ],
  ['PGDATA below the mount', [postgres(`${mount()}, env: [{ name: PGDATA, value: ${DATA}/pgdata }]`)], []],
  ['PostgreSQL in a subPath', [postgres(mount('subPath: pgdata'))], []],
  ['PostgreSQL with an init container', [postgres(mount(), initContainer(0))], []],
  ['PostgreSQL after chown', [postgres(mount(), initContainer(0, 'chown, -R, "999", /d'))], ['data lost+found']],
  [
    'PostgreSQL after a script that only changes owners and modes',
    [postgres(mount(), initContainer(0, 'sh, -ec, "chown -R 999 /d && chmod 700 /d\\n"'))],
    ['data lost+found'],
  ],
  ['PostgreSQL after chown and rm', [postgres(mount(), initContainer(0, 'sh, -c, "chown 999 /d; rm -r /d/*"'))], []],
  ['PostgreSQL with its own command', [postgres(`${mount()}, command: [sh, /start.sh]`)], []],
  ['PostgreSQL on XFS', [postgres(), storageClass('ebs.csi.aws.com', 'csi.storage.k8s.io/fstype: xfs')], []],
  ['another image at that path', [postgres(mount(), '', 'shop/postgres-tools:17')], []],
])('a new disk with %s', (_, documents, details) => {
  expect(listDetails('unwritable-disk', DISKS, claim(), ...documents)).toEqual(details)
})
