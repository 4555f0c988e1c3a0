import { findOnPath } from './find-on-path.ts'

/** The Chromium or Chrome on the PATH, if there is one. */
export const CHROMIUM = findOnPath('chromium', 'chromium-browser', 'google-chrome', 'chrome')
