const NAMES = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU
  URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`

/** The numbers of Linux on x86-64 and arm64, by name. */
export const SIGNALS: Readonly<Record<string, number>> = Object.fromEntries(
  NAMES.split(/\s+/).map((name, index) => [`SIG${name}`, index + 1]),
)

/** These do not end a Node.js process that has no handler. Node ignores SIGPIPE, and SIGUSR1 starts its debugger. */
export const HARMLESS_SIGNALS = new Set(['SIGCHLD', 'SIGCONT', 'SIGURG', 'SIGWINCH', 'SIGPIPE', 'SIGXFSZ', 'SIGUSR1'])
