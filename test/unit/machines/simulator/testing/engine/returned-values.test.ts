import { expect, test } from 'vitest'
import { returnsValue } from '#testing/engine/returned-values'

test.each([
  '(c) => { assert.ok(c); return c.mode?.startsWith("on") }',
  'function (c) { expect(c).toBeDefined(); return c.status.ready }',
  'ready(c) { assert(c); return isReady(c, expected) }',
  'async ready(c) { assert(c); return await c.isReady() }',
  '(c) => (assert(c), c.a && c.a.b > 1)',
  '(c) => { assert(c); if (c.mode) return true }',
  '(c) => { assert(c); if (!c.mode) return; return c.mode === "on" }',
  '(c) => { assert(c); if (c.old) return c.old.ready; assert(c.ready) }',
  '(c) => requirePod(c).status?.conditions.some(isReady)',
  '(c) => (assert(c), c.a ? c.a.ready : c.ready)',
  '(c) => { if (!c.pod) return void 0; assert(c.pod.ready) }',
])('returns a value: %s', (source) => {
  expect(returnsValue(source)).toBe(true)
})

test.each([
  '(c) => { assert.ok(c.mode?.length, "return x") /* return y */ }',
  '(c) => (0, __vi_import_0__.expect)(c.a?.b).toBe(1)',
  'async (c) => { return await expect(c.read()).resolves.toBe(1) }',
  '(c) => void s.assert.equal(c.a, 1)',
  '(c) => checkWeb(c)',
  '(c) => c.pods?.forEach((pod) => assert(pod.ready))',
  '(c) => c.pod && assert(c.pod.ready)',
  '(c) => (c.pod ? assert(c.pod.ready) : false)',
  '(c) => { if (!c.pod) return false; assert(c.pod.ready) }',
  '(c) => { if (!c.pod) return !1; assert(c.pod.ready) }',
  '(c) => { assert(c.pods.every((pod) => { return pod.ready })) }',
  'function () { [native code] }',
  '(c) => (log(c), assert(c))',
  '(c) => { log(c); if (c.old) return c.n > 1; assert(c.ready) }',
  '(c) => {}',
])('only asserts: %s', (source) => {
  expect(returnsValue(source)).toBe(false)
})
