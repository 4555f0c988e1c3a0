const { createActor, createMachine } = require('xstate')

createActor(createMachine({ id: 'door', initial: 'open', states: { open: { after: { 5: 'shut' } }, shut: {} } })).start()
