package program

// Start starts the program and leaves it alone: nothing stops it or its children, not even the end of the
// daemon. So that it never writes to a pipe without a reader, its output is discarded. Call wait once; it returns
// when the program has ended.
func (c Command) Start() (wait func() (Output, error), err error) {
	cmd, err := c.prepare()
	if err != nil {
		return nil, err
	}
	if err := launch(cmd); err != nil {
		return nil, err
	}
	return func() (Output, error) {
		err := waitError(cmd.Wait(), c.Args[0])
		go groupOf(cmd).reapAll()
		return output(cmd, &limitedBuffer{}, &limitedBuffer{}), err
	}, nil
}
