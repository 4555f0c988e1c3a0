import './server.mjs'

// This drops the requests that are still being answered.
process.on('SIGTERM', () => process.exit(0))
