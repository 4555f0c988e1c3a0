/** Leaves unfinished constructs, as `break`, `return` and `exit` do, and undoes what they changed in the process. */
import type { Mutable, ShellProcess, ShellStackFrame } from './process.ts'
import { storeVariable, withEntry } from './variables.ts'

export function leaveFrame(process: Mutable<ShellProcess>, frame: ShellStackFrame): void {
  if (frame.is === 'restoring') {
    const { descriptors = {}, ...standardStreams } = frame.streams
    Object.assign(process, standardStreams)
    for (const descriptor of frame.changed)
      process.descriptors = withEntry(process.descriptors, descriptor, descriptors[descriptor])
  }
  if (frame.is === 'call') Object.assign(process, frame.caller)
  if (frame.is === 'call' || frame.is === 'assigned')
    for (const variable of frame.saved.toReversed()) storeVariable(process, variable)
}

/** Pops frames until `depth` are left. */
export function unwindStack(process: Mutable<ShellProcess>, depth: number): void {
  for (const frame of process.frames.slice(depth).reverse()) leaveFrame(process, frame)
  process.frames = process.frames.slice(0, depth)
}
