/** Converts a diagram to PNG with resvg, an optional package. */
import { FONT_FAMILY } from '#runtime/diagrams/text'
import { InvalidInputError } from '../common/errors.ts'
import { loadOptionalPeer } from '../common/optional-peers.ts'

/** The PNG has twice the size of the SVG, so that it stays sharp when enlarged. */
const ZOOM = 2
const FONT_TEST_SVG = `<svg xmlns="http://www.w3.org/2000/svg" width="20" height="20"><text y="16" font-family="${FONT_FAMILY}">x</text></svg>`
/** resvg does not ask the system what `sans-serif` means, and skips the quoted names in a list. */
const PNG_FONT_FAMILY = FONT_FAMILY.replaceAll("'", '').replace('sans-serif', 'Noto Sans, DejaVu Sans, sans-serif')

/** @throws {InvalidInputError} When resvg is not installed, or the machine has no font. */
export async function renderPng(svg: string): Promise<Uint8Array> {
  const { Resvg } = await loadOptionalPeer(
    () => import('@resvg/resvg-js'),
    'PNG output needs an optional package: npm install @resvg/resvg-js',
  )
  const render = (source: string) =>
    new Resvg(source.replace(FONT_FAMILY, PNG_FONT_FAMILY), {
      fitTo: { mode: 'zoom', value: ZOOM },
      logLevel: 'off',
    }).render()
  // Without a font, resvg leaves all text out.
  if (!render(FONT_TEST_SVG).pixels.some(Boolean))
    throw new InvalidInputError('PNG output needs a font, and none is installed; install Liberation Sans')
  return render(svg).asPng()
}
