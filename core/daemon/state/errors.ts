export class StateDirectoryInUse extends Error {
  override readonly name = 'StateDirectoryInUse';

  constructor(directory: string) {
    super(`another node or command uses ${directory}`);
  }
}
