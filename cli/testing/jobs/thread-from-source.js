/** The entry point of a worker thread when the CLI runs from source. Threads do not inherit module hooks. */

// From version 22.18, Node.js strips types itself, and the code then runs much faster than through tsx.
if (!process.features.typescript) (await import('tsx/esm/api')).register()
export default (await import('./thread.ts')).default
