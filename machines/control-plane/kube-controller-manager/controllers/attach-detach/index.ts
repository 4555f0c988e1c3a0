/** Attaches volumes to the nodes whose pods need them, and detaches them afterwards (pkg/controller/volume/attachdetach). */
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { ATTACH_DETACH_CACHES, attachDetachControllerMachine } from './attach-detach.ts'
import { attachDetachOperationMachine } from './operation.ts'

export const attachDetachRegistration: ControllerRegistration = defineStandaloneController(
  { name: 'attachdetach', caches: ATTACH_DETACH_CACHES },
  attachDetachControllerMachine,
  attachDetachOperationMachine,
)
