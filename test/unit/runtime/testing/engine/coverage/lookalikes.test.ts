import { expect, test } from 'vitest'
import { resemblesName } from '#runtime/testing/engine/coverage/lookalikes'

test.each([
  ['wbe', 'web'],
  ['ewb', 'web'],
  ['wbe-0', 'web-0'],
  ['Web', 'web'],
  ['node1', 'node-1'],
  ['my_app', 'my-app'],
  ['setings', 'settings'],
  ['migrote', 'migrate'],
  ['bookings', 'booking'],
  ['migration', 'migrate'],
  ['db-migrate-job', 'db-migration-job'],
  ['app.kubernetes.io/nmae', 'app.kubernetes.io/name'],
])('%s resembles %s', (name, known) => {
  expect([resemblesName(name, known), resemblesName(known, name)]).toEqual([true, true])
})

test.each([
  ['web', 'web'],
  ['web-2', 'web-1'],
  ['web-11', 'web-1-1'],
  ['worker2', 'worker'],
  ['v2', 'v1'],
  ['1.25.3', '1.25'],
  ['eu-a', 'eu-b'],
  ['eu-a', 'eu-ab'],
  ['db-ro', 'db-rw'],
  ['db-east', 'db-west'],
  ['shop-api', 'shop-app'],
  ['web-canary', 'web'],
  ['migrate-again', 'migrate'],
  ['old-config', 'new-config'],
  ['inactive', 'active'],
  ['internal', 'external'],
  ['reader', 'leader'],
  ['consul', 'consumer'],
  ['processing', 'processed'],
  ['backup', 'backend'],
])('%s and %s are two names', (name, known) => {
  expect([resemblesName(name, known), resemblesName(known, name)]).toEqual([false, false])
})
