import { findOnPath } from './find-on-path.ts'

/** The Chromium or Chrome on the PATH, if there is one. The headless shell needs a third less CPU for each page. */
export const CHROMIUM = findOnPath('chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome', 'chrome')
