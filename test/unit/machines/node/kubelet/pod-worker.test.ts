import { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import { expectFullCoverage } from '#test/support/machine-harness'
import configured from './worker/configuration.ts'
import images from './worker/images.ts'
import newer from './worker/newer-features.ts'
import volumes from './worker/persistent-volumes.ts'
import recovery from './worker/recovery.ts'
import restarting from './worker/restarting.ts'
import starting from './worker/starting.ts'
import ending from './worker/termination.ts'

for (const registerTests of [starting, volumes, images, configured, restarting, newer, ending, recovery])
  registerTests()
expectFullCoverage(podWorkerMachine)
