/** An older Node.js must be able to parse this file, and those that import it. */
const REQUIRED_MAJOR = 26

/** Ends the process with one line, where an older Node.js would fail later with a stack trace. */
export function requireNodeVersion() {
  // Bun and Deno claim some version of Node.js, which says little about them.
  if (process.versions.bun || process.versions.deno) return
  if (Number.parseInt(process.versions.node, 10) >= REQUIRED_MAJOR) return
  console.error(
    `kube-orrery needs Node.js ${REQUIRED_MAJOR} or later, but this is ${process.versions.node}. Install it from nodejs.org.`,
  )
  process.exit(2)
}
