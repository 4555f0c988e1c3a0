import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Service } from '#protocol/objects'
import { ApiserverHarness } from '#test/support/api-server/harness'
import { RECORDING, writeServices } from './node-ports.ts'

test('node ports are shared and refused as by the real API server', async () => {
  const server = new ApiserverHarness()
  const results = await writeServices(async (verb, body) => {
    const { object, status } = server.request({
      verb,
      resource: 'services',
      namespace: 'default',
      name: body.metadata.name,
      body,
    })
    return status?.message ?? (object as Service)
  })
  expect(results).toEqual(JSON.parse(readFileSync(RECORDING, 'utf8')))
})
