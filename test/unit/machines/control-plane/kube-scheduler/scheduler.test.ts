import { schedulerMachine } from '#machines/control-plane/kube-scheduler/scheduler'
import { expectFullCoverage } from '#test/support/machine-harness'
import binding from './loop/binding.ts'
import outside from './loop/extenders-and-permits.ts'
import preempting from './loop/preempting.ts'
import scheduling from './loop/scheduling.ts'
import unschedulable from './loop/unschedulable.ts'
import volumes from './loop/volumes.ts'

for (const defineTests of [scheduling, unschedulable, preempting, volumes, binding, outside]) defineTests()
expectFullCoverage(schedulerMachine)
