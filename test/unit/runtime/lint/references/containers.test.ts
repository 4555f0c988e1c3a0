import { expect, test } from 'vitest'
import { subPathKey, variableOrder } from '#runtime/lint/references/containers'
import { type Case, describeBroken, object, workload } from './fixtures.ts'

const config = (fields: object, annotations = {}) => object('v1', 'ConfigMap', 'conf', fields, { annotations })
const settings = config({ data: { 'a.conf': '', B: '' } })
const configMap = { name: 'conf' }
const mounting = (subPath: string, volume: object = { configMap }) =>
  workload('web', {
    container: { volumeMounts: [{ name: 'v', subPath }] },
    pod: { volumes: [{ name: 'other' }, { name: 'v', ...volume }] },
  })
const renamed = { configMap: { ...configMap, items: [{ key: 'a.conf', path: 'etc/b.conf' }] } }
const projected = {
  projected: {
    sources: [
      { configMap },
      { serviceAccountToken: { path: 'token' } },
      { downwardAPI: { items: [{ path: 'labels' }] } },
    ],
  },
}

test.each<Case>([
  ['a key', false, [mounting('./a.conf')]],
  ['a key in the directory of the kubelet', false, [mounting('..data/a.conf')]],
  ['a removed key', false, [mounting('a.conf'), config({})]],
  ['a binary key', false, [mounting('b'), config({ binaryData: { b: '' } })]],
  ['a placeholder', false, [mounting('b'), config({}, { 'orrery.dev/placeholder': 'assumed' })]],
  ['an item', false, [mounting('etc/b.conf', renamed)]],
  ['the directory of an item', false, [mounting('etc/', renamed)]],
  ['another file in that directory', true, [mounting('etc/a.conf', renamed)]],
  ['a renamed key', true, [mounting('a.conf', renamed)]],
  ['a token', false, [mounting('token', projected)]],
  ['the downward API', false, [mounting('labels', projected)]],
  ['no projected file', true, [mounting('b', projected)]],
  ['an emptyDir', false, [mounting('b', { emptyDir: {} })]],
  ['a missing Secret', false, [mounting('b', { secret: { secretName: 'conf' } })]],
  ['an empty Secret', true, [mounting('b', { secret: { secretName: 'conf' } }), object('v1', 'Secret', 'conf')]],
])('a subPath of %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(subPathKey, [settings, ...objects]) !== '').toBe(isBroken)
})

test('the problem lists the files', () => {
  expect(describeBroken(subPathKey, [settings, mounting('a.con')])).toBe(
    'mounts the subPath a.con of the ConfigMap conf, but the volume never had that file (files: a.conf, B)',
  )
})

const using = (value: string, ...envFrom: object[]) =>
  workload('web', { container: { envFrom, env: [{ name: 'A' }, { name: 'URL', value }, { name: 'B' }] } })

test.each<Case>([
  ['an earlier one, itself and an unknown one', false, [using('$(A) $(URL) $(date)')]],
  ['one that nothing defines', true, [using('$(DB_PASSWORD)')]],
  ['one that the kubelet adds for a Service', false, [using('$(DB_SERVICE_HOST)')]],
  ['an undefined one and an unknown source', false, [using('$(DB_PASSWORD)', { secretRef: configMap })]],
  ['an escaped one', false, [using('$$(B)')]],
  ['an imported one', false, [using('$(B)', { configMapRef: configMap })]],
  ['one that is imported with a prefix', true, [using('$(B)', { configMapRef: configMap, prefix: 'X' })]],
  ['an unknown source', false, [using('$(B)', { secretRef: configMap })]],
])('a variable with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(variableOrder, [settings, ...objects]) !== '').toBe(isBroken)
})

test.each([
  [{ args: ['-database', '$(DATABASE_URL)'] }, 'uses $(DATABASE_URL) in the args of the container main'],
  [{ command: ['migrate', '--url=$(DATABASE_URL)'] }, 'uses $(DATABASE_URL) in the command of the container main'],
  [{ args: ['-v', 'DB_NAME=$(DB_NAME)'] }, 'uses $(DB_NAME) in the args of the container main'],
  [{ args: ['$(DB_URL)', '$$(DB_NAME)', '$(date)', '$(DB_SERVICE_HOST)'] }, ''],
  [{ args: ['$(DATABASE_URL)'], envFrom: [{ secretRef: configMap }] }, ''],
  [{ command: ['sqlcmd', '-v', 'DB_NAME=shop', '-Q', 'USE $(DB_NAME)'] }, ''],
  [{ command: ['sh', '-c', 'GET_ID() { hostname; }; echo $(GET_ID)'] }, ''],
])('the references of %j are resolved', (fields, claim) => {
  const objects = [settings, workload('web', { container: { env: [{ name: 'DB_URL' }], ...fields } })]
  expect(describeBroken(variableOrder, objects).split(', but')[0]).toBe(claim)
})

test('the problem names both variables', () => {
  expect(describeBroken(variableOrder, [using('$(B)')])).toBe(
    'uses $(B) in the variable URL of the container main, but B is only defined further down, so the text is not expanded',
  )
})
