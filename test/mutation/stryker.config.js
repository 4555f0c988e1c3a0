export default {
  testRunner: 'vitest',
  vitest: { configFile: 'test/mutation/vitest.config.ts', related: false },
  // To work on a copy, StrykerJS needs its own TypeScript. It restores the mutated files when it ends.
  inPlace: true,
  // The default would add a comment to every source file.
  disableTypeChecks: false,
  reporters: ['clear-text', 'progress'],
  clearTextReporter: { logTests: false, reportTests: false },
}
