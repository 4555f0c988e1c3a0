import { apiRequestMachine } from '#machines/control-plane/kube-apiserver/request'
import { expectFullCoverage } from '#test/support/machine-harness'
import creations from './request/create-cases.ts'
import deletions from './request/delete-cases.ts'
import evictions from './request/eviction-cases.ts'
import failures from './request/failure-cases.ts'
import updates from './request/update-cases.ts'
import webhooks from './request/webhook-cases.ts'

for (const registerTests of [failures, updates, creations, deletions, evictions, webhooks]) registerTests()
expectFullCoverage(apiRequestMachine)
