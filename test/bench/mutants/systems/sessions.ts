/** One session, which ends 15 minutes after its last touch. Three wrong passwords lock the login for five minutes. */
export class Sessions {
  now = 0
  private user: string | null = null
  private expiresAt = 0
  private admin = false
  private wrong = 0
  private lockedUntil = 0

  isLocked(): boolean {
    return this.now < this.lockedUntil
  }

  current(): string | null {
    return this.user !== null && this.now < this.expiresAt ? this.user : null
  }

  isAdmin(): boolean {
    return this.current() !== null && this.admin
  }

  login(user: string, correct: boolean): void {
    if (this.isLocked() || this.current() !== null) return
    if (!correct) {
      this.wrong += 1
      if (this.wrong >= 3) {
        this.lockedUntil = this.now + 300_000
        this.wrong = 0
      }
      return
    }
    this.wrong = 0
    this.user = user
    this.admin = false
    this.expiresAt = this.now + 900_000
  }

  touch(user: string): void {
    if (this.current() === user) this.expiresAt = this.now + 900_000
  }

  elevate(user: string): void {
    if (this.current() === user && user === 'root') this.admin = true
  }

  logout(user: string): void {
    if (this.current() === user) this.user = null
  }
}
