# frozen_string_literal: true

module Holdfast
  module Logins
    # One of a user's logins. Its ID is no credential. Browsers supply `agent`, so never mark it as safe HTML.
    # `count` is the number of pending logins, or of machines, with this agent and address.
    # `address` is that of the login, and `addresses` has the latest ones, the newest first.
    Device = Struct.new(:id, :name, :agent, :address, :created_at, :last_used_at, :current, :pending, :machine,
                        :count, :addresses, keyword_init: true) do # rubocop:disable Lint/StructNewOverride
      # Reads a row of SESSION.DEVICES.
      def self.from_row(row)
        id, _kind, state, current, count, created_ms, used_ms, name, agent, address, addresses = row
        created_at, last_used_at = [created_ms, used_ms].map { |ms| Time.zone.at(ms / 1000r) }
        new(id:, name:, agent:, address:, created_at:, last_used_at:, current: current == 1,
            pending: state == 'pending', machine: state == 'machine', count:, addresses:)
      end

      def current? = current
      def impersonation? = id.start_with?('i')
      def token? = id.start_with?('k')

      # Whether this entry stands for all of the user's logins from before the gem.
      def transition? = id.start_with?('t')

      # Whether the client has made no request since its login, as is usual for a script.
      def pending? = pending

      # Whether the application has marked the login as a machine's, so that the limit does not count it.
      def machine? = machine
    end
  end
end
