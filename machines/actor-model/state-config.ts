/** Adds `createStateConfig` to the result of `setup`. It only checks types, and XState has it only since 5.21. */
export const withCreateStateConfig = <Setup extends { createStateConfig: unknown }>(machineSetup: Setup): Setup => ({
  ...machineSetup,
  createStateConfig: (config: unknown) => config,
})
