import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { explainUnstartedProgram, listImageUses, suggestImage } from '#runtime/testing/engine/coverage/image-uses'

const WEB = 'registry.example/shop/web:1'
const template = { spec: { containers: [{ image: WEB, command: ['a'], args: ['b'] }] } }
const listUses = (kind: string, fields: object) =>
  listImageUses({ kind, metadata: { name: 'x' }, ...fields } as ApiObject)

test.each([
  ['Pod', template, 'did not reach it with the command "a b"'],
  ['PodTemplate', { template }, 'had no such pod'],
  ['Deployment', { spec: { template } }, 'had no such pod'],
  ['CronJob', { spec: { jobTemplate: { spec: { template } } } }, 'had no such pod'],
])('a %s names images', (kind, fields, explanation) => {
  const uses = listUses(kind, fields)
  expect(uses).toMatchObject([{ image: WEB, command: 'a b' }])
  expect(uses.map(explainUnstartedProgram).join()).toContain(explanation)
})

test.each([
  [{ image: 'registry.example/shop/report:1' }, '*', ''],
  [{ image: 'registry.example/shop/wbe' }, '*', `Did you mean ${WEB}?`],
  [{ image: 'web:2' }, 'other', `Did you mean ${WEB}?`],
  [{ image: 'web:2' }, WEB, 'Every container matches another entry of `images`.'],
  [{ image: WEB, command: 'c' }, '*', 'The image matches, but the command does not.'],
])('the profile %j, beside one for %s, gets the hint %j', (profile, image, hint) => {
  expect(suggestImage(profile, [profile, { image }], listUses('Pod', template))).toBe(hint)
  expect(suggestImage(profile, [profile], [])).toBe('')
})
