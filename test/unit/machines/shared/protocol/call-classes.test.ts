import { expect, test } from 'vitest'
import { classifyHttpCall, classifyWrite } from '#protocol/call-classes'

test('HTTP calls that differ only in an ID come from one site', () => {
  expect(classifyHttpCall('a:80', 'GET /orders/o-12/items')).toMatchObject({
    site: 'a:80 GET /orders/*/items',
    isRead: true,
  })
  expect(classifyHttpCall('a:80', 'PUT /orders').isRead).toBe(false)
})

const SETTINGS = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\x06\x04\0\0\0\0\0\0\x02\0\0\0\0'

test.for([
  ['write', '*2\r\n$4\r\nincr\r\n$1\r\na\r\n'],
  ['read', '*2\r\n$3\r\nGET\r\n$1\r\na\r\n'],
  ['auxiliary', '*1\r\n$4\r\ninfo\r\n'],
  ['read', 'P\0\0\0\x10\0select 1\0\0\0'],
  ['auxiliary', 'Q\0\0\0\nBEGIN\0'],
  ['auxiliary', '\0\0\0\x10\0\x03\0\0user\0a\0\0'],
  ['auxiliary', 'p\0\0\0\x06a\0'],
  ['auxiliary', '\x16\x03\x01{}'],
  ['auxiliary', SETTINGS],
  ['write', `${SETTINGS}\0\0\x01\x01\x05\0\0\0\x01\x83`],
] as const)('%s: %j', ([expected, bytes]) => {
  expect(classifyWrite('a:1', bytes)).toMatchObject({
    isRead: expected === 'read',
    isAuxiliary: expected === 'auxiliary',
  })
})
