/** An older Node.js must be able to parse this file, and those that import it. */
const REQUIRED_MAJOR = 26

/** Returns undefined unless Node.js is too old, and would fail later with an obscure error. */
export function findNodeProblem() {
  const { node, bun, deno } = process.versions
  // Bun and Deno claim some version of Node.js, which says little about them.
  if (bun || deno || Number.parseInt(node, 10) >= REQUIRED_MAJOR) return undefined
  return `kube-orrery needs Node.js ${REQUIRED_MAJOR} or later, but this is ${node}. Install it from nodejs.org.`
}

/** Ends the process with one line if Node.js is too old. */
export function requireNodeVersion() {
  const problem = findNodeProblem()
  if (problem === undefined) return
  console.error(problem)
  process.exit(2)
}
