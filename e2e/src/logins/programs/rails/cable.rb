module ApplicationCable; end
require './connection'

# The manual's connection, whose first message names its user.
class NamingConnection < ApplicationCable::Connection
  def connect
    super
    transmit({ user: current_user.try(:name) || current_user })
  end
end
