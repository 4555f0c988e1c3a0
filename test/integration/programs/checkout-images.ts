import { loadProgram } from '#cli/public-api/node'

/** Returns the option `images` for `runCheckoutScenario`. */
export const loadCheckoutImages = () =>
  Promise.all(
    ['checkout', 'payments'].map(async (image) => ({
      image,
      program: await loadProgram(new URL(`fixtures/${image}.mjs`, import.meta.url)),
    })),
  )
