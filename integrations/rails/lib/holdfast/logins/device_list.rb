# frozen_string_literal: true

module Holdfast
  module Logins
    # One of a user's logins. Its ID is no credential. Browsers supply `agent`, so never mark it as safe HTML.
    # `count` is the number of pending logins, or of machines, with this agent and address.
    # `address` is that of the login, and `addresses` has the latest ones, the newest first.
    Device = Struct.new(:id, :name, :agent, :address, :created_at, :last_used_at, :current, :pending, :machine,
                        :count, :addresses, keyword_init: true) do # rubocop:disable Lint/StructNewOverride
      def current? = current
      def impersonation? = id.start_with?('i')

      # Whether this entry stands for all of the user's logins from before the gem.
      def transition? = id.start_with?('t')

      # Whether the client has made no request since its login, as is usual for a script.
      def pending? = pending

      # Whether the application has marked the login as a machine's, so that the limit does not count it.
      def machine? = machine
    end

    # A user's devices. Pending logins with the same agent and address are folded, and so are machines.
    class DeviceList
      # Orders the devices of several scopes. A user's transition record has the same ID in each.
      def self.merge(devices)
        unique = devices.group_by(&:id).values.map { |same| same.find(&:current?) || same.first }
        unique.sort_by.with_index { |device, index| [device.created_at, index] }
      end

      # Takes the reply to SESSION.LIST. The request's own record is always a device by itself.
      def initialize(rows, current_id)
        groups = rows.map { |row| device(row, current_id) }.group_by do |one|
          (one.pending? || one.machine?) && !one.current? ? [one.pending?, one.agent, one.address] : one.id
        end
        @groups = groups.values.sort_by.with_index { |records, index| [records.last.created_at, index] }
      end

      # Each has the ID and the times of its newest record.
      def devices
        all = @groups.map { |records| records.last.dup.tap { |one| one.count = records.size } }
        # Every account has a transition record, even if it has no earlier login.
        all.reject { |one| one.transition? && one.last_used_at <= one.created_at && !one.current? }
      end

      # The IDs of all records of the device that has this record, if there is one.
      def ids_with(id) = @groups.map { |records| records.map(&:id) }.find { |ids| ids.include?(id) } || []

      private

      def device(row, current_id)
        key, created_ms, used_ms, value, label, state, addresses = row
        id = key[-32..]
        agent, address = parse(value).values_at('agent', 'address').map(&:to_s)
        Device.new(id:, name: label.to_s, agent:, address:, created_at: time(created_ms), last_used_at: time(used_ms),
                   current: id == current_id, pending: state == 'pending', machine: state == 'machine', count: 1,
                   addresses: addresses.presence || [*address.presence])
      end

      def time(milliseconds) = Time.zone.at(milliseconds / 1000r)

      def parse(value)
        Hash.try_convert(JSON.parse(value.to_s)) || {}
      rescue JSON::ParserError
        {}
      end
    end
  end
end
