"""The parts of `holdfast_logins.flask` that applications do not use directly."""
